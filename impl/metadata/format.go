package metadata

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/kafka/records"
)

// Format returns a framed record as kafka-dump-log prints it with --cluster-metadata-decoder, with secrets hidden.
// Types that [Record] has no fields for get an extra key, "bytes", with the size of their body. A record that
// cannot be decoded has "bytes" but no "data". The key "error" gives the reason, or names the fields that were
// skipped. The returned error comes from [Decode].
func Format(b []byte) (string, error) {
	r, err := Decode(b)
	if err != nil {
		return "", err
	}
	short := r.String()
	if !strings.HasSuffix(short, fmt.Sprintf(`"bytes":%d}`, r.body)) {
		return short, nil
	}
	text := "{" + r.head()
	full, version, err := records.Decode(b)
	if full != nil {
		text += `,"data":` + data(full, version)
	}
	text += fmt.Sprintf(`,"bytes":%d`, r.body)
	if err != nil {
		text += fmt.Sprintf(`,"error":%q`, err)
	}
	return text + "}", nil
}

// head returns the keys "type" and "version".
func (r Record) head() string {
	if r.ClusterID != "" {
		r.Type = TypeClusterID // the legacy type has no name
	}
	var name strings.Builder
	for i, c := range records.TypeName(r.Type) {
		if i > 0 && unicode.IsUpper(c) {
			name.WriteByte('_')
		}
		name.WriteRune(unicode.ToUpper(c))
	}
	if name.Len() == 0 {
		fmt.Fprintf(&name, "type %d", r.Type)
	}
	return fmt.Sprintf(`"type":"%s","version":%d`, &name, r.Version)
}

// data returns the fields of a record as JSON, with secrets hidden.
func data(r records.Record, version int16) string {
	if c, ok := r.(*records.ConfigRecord); ok && c.Value != nil && configdef.Sensitive(c.ResourceType, c.Name) {
		hidden := *c
		hidden.Value = new(configdef.Hidden)
		r = &hidden
	}
	return records.JSON(r, version)
}
