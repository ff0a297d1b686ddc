package replicated_test

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/stretchr/testify/require"
)

// A node with a trusted certificate joins only if SuperUsers lists it.
func TestSuperUsers(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		authority := tlstest.NewAuthority(t, "ca")
		config := func(id int, name string, join ...string) replicated.Config {
			key, chain := authority.Issue(name, "127.0.0.1")
			return replicated.Config{
				ID: id, Bootstrap: join == nil, Join: join, SuperUsers: []string{"User:CN=member,O=Quorate"},
				TLS: must(node.NewTLS(node.TLSConfig{Key: key, Chain: chain, Authorities: authority.PEM, ClientAuth: node.ClientAuthRequired})),
			}
		}
		first := open(t, config(0, "member"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := replicated.Open(ctx, complete(t, config(1, "other", first.cfg.Addr)))
		require.ErrorContains(t, err, "CLUSTER_AUTHORIZATION_FAILED")
		require.Equal(t, []int{0}, voterIDs(first))
		second := open(t, config(1, "member", first.cfg.Addr))
		require.Equal(t, "1", string(must(second.Apply(testContext(t), []byte("1")))))
	})
}
