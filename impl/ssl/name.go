package ssl

import (
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"
)

// attributes lists the attribute names that X500Principal.getName(RFC2253) prints, and that Kafka's default
// principal therefore uses. Other attributes are printed as numbers.
var attributes = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// DistinguishedName formats a name by RFC 2253, with the last attribute first, as Java does (pkix.Name
// abbreviates other attributes). It returns "" if der is not a name.
func DistinguishedName(der []byte) string {
	var name []asn1.RawValue
	if _, err := asn1.Unmarshal(der, &name); err != nil {
		return ""
	}
	var all []string
	for _, n := range slices.Backward(name) {
		var one []string
		for rest := n.Bytes; len(rest) > 0; {
			var pair struct {
				Type  asn1.ObjectIdentifier
				Value asn1.RawValue
			}
			var err error
			if rest, err = asn1.Unmarshal(rest, &pair); err != nil {
				return ""
			}
			one = append(one, attribute(pair.Type.String(), pair.Value))
		}
		all = append(all, strings.Join(one, "+"))
	}
	return strings.Join(all, ",")
}

func attribute(oid string, v asn1.RawValue) string {
	short, ok := attributes[oid]
	var text string
	if ok {
		_, err := asn1.Unmarshal(v.FullBytes, &text)
		ok = err == nil
	}
	if !ok {
		return oid + "=#" + hex.EncodeToString(v.FullBytes)
	}
	return short + "=" + escape(text)
}

// escape escapes an attribute's value as Java does, which is more than RFC 2253 asks for.
func escape(s string) string {
	middle := strings.Trim(s, " ")
	before := strings.Index(s, middle)
	if middle == "" {
		before = len(s)
	}
	var b strings.Builder
	b.WriteString(strings.Repeat(`\ `, before))
	for _, r := range middle {
		if strings.ContainsRune(`,=+<>#;"\`, r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	b.WriteString(strings.Repeat(`\ `, len(s)-before-len(middle)))
	return b.String()
}
