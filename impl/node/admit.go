package node

import "net"

// admitting closes the connections that [Config.Admit] refuses.
type admitting struct {
	net.Listener
	name  string
	admit func(listener string, from net.Addr) bool
}

func (n *Node) admitting(name string, l net.Listener) net.Listener {
	if n.cfg.Admit == nil {
		return l
	}
	return admitting{l, name, n.cfg.Admit}
}

func (l admitting) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || l.admit(l.name, conn.RemoteAddr()) {
			return conn, err
		}
		conn.Close()
	}
}
