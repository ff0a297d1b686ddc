package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/properties"
)

// Bitnami's image derives settings from variables that are not keys, and from files at fixed paths.
var (
	bitnamiVolume = "/bitnami/kafka"
	bitnamiConfig = "/opt/bitnami/kafka/config"
	initScripts   = "/docker-entrypoint-initdb.d"
	// imageLogDir is KAFKA_LOG_DIR in kraftd's image.
	imageLogDir = "/var/lib/kafka/data"
)

var (
	// bitnamiSetting matches the variables, without KAFKA_, that Bitnami's image turns into a controller's settings.
	bitnamiSetting = regexp.MustCompile(`^(TLS_(TYPE|TRUSTSTORE_FILE|(\w+_)?CLIENT_AUTH)|CERTIFICATE_PASSWORD|CONTROLLER_(USER|PASSWORD)|MOUNTED_CONF_DIR|SKIP_KRAFT_STORAGE_INIT)$`)
	// bitnamiOther matches those that concern its brokers, its clients or the formatting of a new quorum.
	bitnamiOther = regexp.MustCompile(`^(CLIENT_(USERS|PASSWORDS|LISTENER_NAME|SASL_MECHANISM)|INTER_BROKER_(USER|PASSWORD)|ENABLE_KRAFT|KRAFT_VERSION|INITIAL_CONTROLLERS)$`)
	// bitnamiFromFile matches the other variables whose value may be in the file that NAME_FILE names.
	bitnamiFromFile = regexp.MustCompile(`^(KAFKA_((KRAFT_)?CLUSTER_ID|(HEAP_)?OPTS|CFG_(CONTROLLER_QUORUM_BOOTSTRAP_SERVERS|SASL_ENABLED_MECHANISMS))|JAVA_TOOL_OPTIONS)$`)
	// bitnamiListeners restores the underscore in listener names.
	bitnamiListeners = strings.NewReplacer(".sasl.ssl.", ".sasl_ssl.", ".sasl.plaintext.", ".sasl_plaintext.")
)

// commandVariables hold shell commands whose output is the value of a key.
var commandVariables = [][2]string{
	{"KAFKA_NODE_ID_COMMAND", "node.id"},
	{"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", "controller.quorum.voters"},
	{"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS_COMMAND", "controller.quorum.bootstrap.servers"},
}

func bitnamiVariable(full string) bool {
	name, ok := strings.CutPrefix(full, "KAFKA_")
	return ok && (bitnamiSetting.MatchString(name) || bitnamiOther.MatchString(name))
}

// expandFiles replaces each of Bitnami's NAME_FILE variables by NAME, with the file's content.
func expandFiles(environ []string) (expanded []string, err error) {
	var read []string
	for _, variable := range environ {
		full, file, _ := strings.Cut(variable, "=")
		name, ok := strings.CutSuffix(full, "_FILE")
		if !ok || !bitnamiVariable(name) && !bitnamiFromFile.MatchString(name) {
			expanded = append(expanded, variable)
		} else if b, readErr := fs.ReadText(file); readErr == nil {
			read = append(read, name+"="+strings.TrimRight(string(b), "\r\n"))
		} else if file != "" {
			err = errors.Join(err, fmt.Errorf("%s: %w", full, readErr))
		}
	}
	for _, variable := range read {
		name, _, _ := strings.Cut(variable, "=")
		expanded = append(slices.DeleteFunc(expanded, func(v string) bool { return strings.HasPrefix(v, name+"=") }), variable)
	}
	return expanded, err
}

// bitnami adds the settings that Bitnami's image derives.
type bitnami struct {
	environ  []string
	settings []setting // as given, before any replaces another
	file     string    // the mounted file that replaces the settings, or ""
	entries  []properties.Entry
	warnings []string
	errs     []error
}

func (b *bitnami) variable(name string) string { return getenv(b.environ, "KAFKA_"+name) }

func (b *bitnami) get(key string) (value string) {
	for _, e := range b.entries {
		if e.Key == key {
			value = strings.TrimSpace(e.Value)
		}
	}
	return value
}

// set sets a key that has no value yet.
func (b *bitnami) set(key, value string) {
	if value != "" && b.get(key) == "" {
		b.entries = replace(b.entries, key, value)
	}
}

func (b *bitnami) refuse(variable, format string, args ...any) {
	b.errs = append(b.errs, &Error{File: variable, Reason: fmt.Sprintf(format, args...)})
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

func (b *bitnami) mountedDir() string {
	return cmp.Or(b.variable("MOUNTED_CONF_DIR"), filepath.Join(bitnamiVolume, "config"))
}

// mounted returns the path of a file in one of the configuration directories, or "".
func (b *bitnami) mounted(name string) string {
	for _, dir := range []string{b.mountedDir(), bitnamiConfig} {
		if _, err := os.Stat(filepath.Join(dir, name)); !errors.Is(err, os.ErrNotExist) {
			return filepath.Join(dir, name)
		}
	}
	return ""
}

func (b *bitnami) refuseCommands() {
	for _, c := range commandVariables {
		if getenv(b.environ, c[0]) != "" && b.get(c[1]) == "" {
			b.refuse(c[0], "kraftd runs no shell commands: set KAFKA_CFG_%s to its output", strings.ToUpper(keyToVariable.Replace(c[1])))
		}
	}
}

func (b *bitnami) mountedSettings() string { return filepath.Join(b.mountedDir(), "server.properties") }

// meant reports whether the environment is meant for Bitnami's image.
func (b *bitnami) meant() bool {
	named := b.variable("CFG_PROCESS_ROLES") != "" || slices.ContainsFunc(b.environ, func(variable string) bool {
		full, value, _ := strings.Cut(variable, "=")
		name, ok := strings.CutPrefix(full, "KAFKA_")
		return ok && value != "" && bitnamiSetting.MatchString(name)
	})
	return named || exists(b.mountedSettings()) && b.get("process.roles") == ""
}

// derive adds the settings of Bitnami's image.
func (b *bitnami) derive() {
	file := b.mountedSettings()
	earlier := cmp.Or(b.get("log.dirs"), b.get("log.dir"))
	switch entries, err := readEntries(nil, file); {
	case err == nil:
		b.useFile(file, entries, earlier)
	case !errors.Is(err, os.ErrNotExist):
		b.errs = append(b.errs, err)
	default:
		b.listeners()
		if b.get("log.dirs") == "" {
			b.set("log.dirs", b.dataDir(earlier, filepath.Join(bitnamiVolume, "data")))
		}
	}
	switch option, mounted := b.jaasOption(), b.mounted("kafka_jaas.conf"); {
	case option == "":
		b.set(jaasFileKey, mounted)
	case mounted != "" && !sameText(option, mounted):
		b.refuse(mounted, "differs from %s, which %s names: keep only one of them", option, jaasProperty)
	}
	if skip := strings.ToLower(b.variable("SKIP_KRAFT_STORAGE_INIT")); skip == "true" || skip == "yes" || skip == "1" {
		b.set("quorate.format", FormatNever)
	}
	if scripts, _ := filepath.Glob(filepath.Join(initScripts, "*.sh")); scripts != nil && !b.waives(initScripts) {
		b.refuse(initScripts, "kraftd does not run these scripts, which may restrict access: remove them, or add the directory to %s", waiverKey)
	}
}

// jaasOption returns the JAAS file that the JVM's options name, or "".
func (b *bitnami) jaasOption() string { return newReader(Environment, nil, b.environ).jaasFile() }

// useFile replaces the settings of the variables by those of a mounted file, as Bitnami's image does. kraftd's own keys
// stay. earlier is the directory that the variables name.
func (b *bitnami) useFile(file string, entries []properties.Entry, earlier string) {
	b.warnings = append(b.warnings, "the settings are read from "+file+": as in Bitnami's image, variables do not change them, except KAFKA_QUORATE_…")
	for _, e := range b.entries {
		if strings.HasPrefix(e.Key, "quorate.") {
			entries = replace(entries, e.Key, e.Value)
		}
	}
	b.file, b.entries = file, entries
	own := cmp.Or(b.get("log.dirs"), b.get("log.dir"), filepath.Join(bitnamiVolume, "data"))
	if formatted(earlier) {
		own = b.dataDir(earlier, own)
	}
	b.entries = replace(b.entries, "log.dirs", own)
}

func formatted(dirs string) bool {
	return slices.ContainsFunc(splitList(dirs), func(dir string) bool { return exists(filepath.Join(dir, "meta.properties")) })
}

// dataDir chooses between the directory that Bitnami's image uses, and the one that other variables name, which
// earlier releases used. Existing data decides first, then which of the two is mounted.
func (b *bitnami) dataDir(earlier, own string) string {
	switch {
	case earlier == own || earlier == "":
	case formatted(earlier):
		b.warnings = append(b.warnings, fmt.Sprintf("%s stays in use because it has data, but Bitnami's image uses %s: check that it is on a volume", earlier, own))
		return earlier
	case formatted(own):
	case earlier != imageLogDir, !exists(bitnamiVolume) && exists(filepath.Dir(imageLogDir)):
		return earlier
	}
	return own
}

// listeners adds the security settings of the controller listeners.
func (b *bitnami) listeners() {
	r := newReader(Environment, b.entries, nil)
	protocols := r.protocols()
	for _, name := range r.list("controller.listener.names") {
		name = strings.ToUpper(name)
		if protocols[name].UsesTLS() {
			b.stores(prefixOf(name))
			b.clientAuth("TLS_"+name+"_CLIENT_AUTH", prefixOf(name)+"ssl.client.auth", "")
		}
		if protocols[name] == TLS {
			b.clientAuth("TLS_CLIENT_AUTH", "ssl.client.auth", "required")
			if auth := cmp.Or(b.get(prefixOf(name)+"ssl.client.auth"), b.get("ssl.client.auth")); auth != "none" && !b.has(prefixOf(name), "ssl.truststore.location", "ssl.truststore.certificates") {
				b.refuse("KAFKA_TLS_CLIENT_AUTH", "listener %s has ssl.client.auth=%s, which Bitnami's image requires by default, but no truststore: set KAFKA_TLS_TRUSTSTORE_FILE, or KAFKA_TLS_CLIENT_AUTH=none", name, auth)
			}
		}
		if protocols[name].UsesSASL() {
			b.login(prefixOf(name))
		}
	}
}

func (b *bitnami) has(prefix string, keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return b.get(key)+b.get(prefix+key) != "" })
}

// clientAuth sets a key from a variable. Versions of the image differ in which of the two wins.
func (b *bitnami) clientAuth(variable, key, otherwise string) {
	value := strings.ToLower(strings.TrimSpace(b.variable(variable)))
	if _, valid := clientAuth[value]; value != "" && !valid {
		b.refuse("KAFKA_"+variable, "want none, requested or required")
	} else if other := b.get(key); value != "" && other != "" && !strings.EqualFold(value, other) {
		b.refuse("KAFKA_"+variable, "is %s, but %s is %s: set only one of them", value, key, other)
	}
	b.set(key, cmp.Or(value, otherwise))
}

// stores adds the mounted keystore and truststore, unless the listener has its own.
func (b *bitnami) stores(prefix string) {
	extension := "jks"
	if strings.EqualFold(b.variable("TLS_TYPE"), "PEM") {
		extension = "pem"
	}
	for _, key := range []string{"ssl.key.password", "ssl.keystore.password", "ssl.truststore.password"} {
		b.set(key, b.variable("CERTIFICATE_PASSWORD"))
	}
	if !b.has(prefix, "ssl.truststore.location", "ssl.truststore.certificates") {
		b.set(prefix+"ssl.truststore.location", cmp.Or(b.variable("TLS_TRUSTSTORE_FILE"), b.mounted("certs/kafka.truststore."+extension)))
	}
	switch keystore := b.mounted("certs/kafka.keystore." + extension); {
	case b.has(prefix, "ssl.keystore.location", "ssl.keystore.key") || keystore == "":
	case extension == "jks":
		b.set(prefix+"ssl.keystore.location", keystore)
	default:
		for key, file := range map[string]string{"ssl.keystore.certificate.chain": keystore, "ssl.keystore.key": strings.TrimSuffix(keystore, "pem") + "key"} {
			text, err := fs.ReadText(file)
			if err != nil {
				b.refuse("KAFKA_TLS_TYPE", "%v", err)
			}
			b.set(prefix+key, string(text))
		}
	}
}

var jaasQuote = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)

// login limits a listener to the controllers' mechanism and, unless a JAAS file is mounted, to their user.
func (b *bitnami) login(prefix string) {
	mechanism := b.get(mechanismKey)
	b.set(prefix+"sasl.enabled.mechanisms", mechanism)
	key := prefix + strings.ToLower(mechanism) + ".sasl.jaas.config"
	if b.mounted("kafka_jaas.conf") != "" || b.get(key) != "" {
		return
	}
	if b.variable("CONTROLLER_PASSWORD") == "" {
		if file := b.jaasOption(); file != "" && mechanism == "PLAIN" {
			b.refuse(file, "Bitnami's image admits only KAFKA_CONTROLLER_USER, and not the users of this file: "+
				"set KAFKA_CONTROLLER_PASSWORD, or mount the file as %s/kafka_jaas.conf", b.mountedDir())
		}
		return
	}
	user, password := jaasQuote.Replace(cmp.Or(b.variable("CONTROLLER_USER"), "controller_user")), jaasQuote.Replace(b.variable("CONTROLLER_PASSWORD"))
	text := fmt.Sprintf(`%s required username="%s" password="%s";`, scramModule, user, password)
	if mechanism == "PLAIN" {
		text = fmt.Sprintf(`%s required username="%s" password="%s" "user_%[2]s"="%[3]s";`, plainModule, user, password)
	}
	b.set(key, text)
}
