package config

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// kraftd reads the variables and files of several images, but each image reads only its own. This file refuses an
// environment in which that could change who has access.

// Apache's and Confluent's images write their final settings to these files at every start.
var (
	apacheFinal    = "/opt/kafka/config/server.properties"
	confluentFinal = "/etc/kafka/kafka.properties"
)

// bitnamiAliases are the variables without CFG_ that Bitnami's image reads too, as far as they matter here.
var bitnamiAliases = []string{
	"KAFKA_PROCESS_ROLES", "KAFKA_LISTENERS", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
	"KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM",
}

// accessKey matches the keys that decide which clients a controller serves, and what they may do.
var accessKey = regexp.MustCompile(`^(listeners$|listener\.|controller\.listener\.names$|ssl\.|sasl\.|security\.providers$|` +
	`super\.users$|allow\.everyone\.|authorizer\.|principal\.|delegation\.token\.|config\.providers|` +
	`max\.connections\.per\.ip|connections\.max\.reauth\.ms$)|\.policy\.class\.name$|^` + jaasFileKey + `$`)

const useFinalFile = "pass the properties file that the image writes to -config (docs/containers.md)"

// checkSources refuses files that are not read, and access rules on which two sources disagree.
func (b *bitnami) checkSources(overrides []string) {
	b.checkUnreadFiles()
	var decided []string
	for _, override := range overrides {
		key, _, _ := strings.Cut(override, "=")
		decided = append(decided, strings.TrimSpace(key))
	}
	// Each key is reported once, and without its values, which may be secret.
	disagree := func(key, one, other string) {
		if accessKey.MatchString(key) && !slices.Contains(decided, key) {
			decided = append(decided, key)
			b.refuse(one, "disagrees with %s on %s: set it in one place, or %s", other, shown(key), useFinalFile)
		}
	}
	if b.file == "" {
		for i, later := range b.settings {
			for _, earlier := range b.settings[:i] {
				if conflict(earlier, later) {
					disagree(later.Key, later.source, earlier.source)
				}
			}
		}
	}
	for _, r := range b.readings(overrides) {
		for _, e := range slices.Concat(b.entries, r.entries) {
			if b.get(e.Key) != r.get(e.Key) {
				disagree(e.Key, cmp.Or(b.source(e.Key), Environment), cmp.Or(r.source(e.Key), r.name))
			}
		}
	}
}

// conflict reports whether two settings give a key different values, and the images differ in which one wins.
func conflict(earlier, later setting) bool {
	if earlier.Key != later.Key || strings.TrimSpace(earlier.Value) == strings.TrimSpace(later.Value) {
		return false
	}
	// The one image that reads the mounted file lets its ordinary variables override it.
	ordinary := !later.ofBitnami() && secretVariables[strings.TrimPrefix(later.source, "KAFKA_")] == ""
	return earlier.source != later.source && !(earlier.source == mountedFile && ordinary)
}

func (s setting) ofBitnami() bool { return strings.HasPrefix(s.source, "KAFKA_CFG_") }

// source names the origin of a key's value, or returns "" if the key is not set.
func (b *bitnami) source(key string) string {
	if b.file != "" {
		return b.file
	}
	for _, s := range slices.Backward(b.settings) {
		if s.Key == key {
			return s.source
		}
	}
	if b.get(key) != "" {
		return "Bitnami's defaults, KAFKA_TLS_… and KAFKA_CONTROLLER_… variables"
	}
	return ""
}

// reading holds the settings that one image would give to Kafka.
type reading struct {
	*bitnami
	name string
}

// readings returns the settings of each image that could start a controller in this environment.
func (b *bitnami) readings(overrides []string) (all []reading) {
	var plain, prefixed []setting
	for _, s := range b.settings {
		own := strings.HasPrefix(s.Key, "quorate.")
		if own || !s.ofBitnami() {
			plain = append(plain, s)
		}
		if own || s.ofBitnami() || slices.Contains(bitnamiAliases, s.source) {
			prefixed = append(prefixed, s)
		}
	}
	starts := func(settings []setting) bool {
		image := merge(b.environ, settings, nil)
		return image.get("process.roles") != "" && image.get("controller.listener.names") != ""
	}
	if starts(plain) {
		const name = "the KAFKA_… variables of Apache's and Confluent's images, which ignore it,"
		all = append(all, reading{merge(b.environ, plain, overrides), name})
	}
	if starts(prefixed) {
		image := merge(b.environ, prefixed, overrides)
		image.derive()
		if len(b.errs) == 0 {
			b.errs = image.errs
		}
		all = append(all, reading{image, "the KAFKA_CFG_… variables of Bitnami's image, which ignores it,"})
	}
	for _, file := range slices.DeleteFunc([]string{apacheFinal, confluentFinal}, b.waives) {
		settings, err := fileSettings(file)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			b.refuse(file, "%v: make it readable, or add it to %s", err, waiverKey)
		}
		// The example that comes with Kafka has the same path, and is for a broker.
		final := merge(b.environ, settings, nil)
		if final.get("process.roles") == "controller" {
			all = append(all, reading{final, file})
		}
	}
	return all
}

// checkUnreadFiles refuses the files from which an image takes its settings, if kraftd does not.
func (b *bitnami) checkUnreadFiles() {
	files := []string{b.mountedSettings(), filepath.Join(bitnamiConfig, "server.properties"), b.variable("CONF_FILE")}
	if b.file != "" {
		files = append(files, mountedFile)
	}
	for _, file := range slices.Compact(files) {
		_, err := os.Stat(file)
		if errors.Is(err, os.ErrNotExist) || b.waives(file) || sameText(file, b.file) {
			continue
		}
		b.refuse(file, "an image would read this file, but kraftd reads %s: pass the right file to -config, "+
			"or remove this one, or add it to %s", cmp.Or(b.file, "the KAFKA_… variables"), waiverKey)
	}
}

func (b *bitnami) waives(name string) bool { return slices.Contains(splitList(b.get(waiverKey)), name) }

// sameText reports whether two files are readable and equal.
func sameText(one, other string) bool {
	x, errX := fs.ReadText(one)
	y, errY := fs.ReadText(other)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}
