package controller

import (
	"reflect"
	"regexp"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// quotedValue matches the value in the message about an invalid setting.
var quotedValue = regexp.MustCompile(`"(?:\\.|[^"\\])*"`)

// refusalFields explains a response with errors, for the log: the first message, and the resources that were refused.
func refusalFields(q kmsg.Request, resp kmsg.Response) (fields []any) {
	var refused subjects
	var reason string
	eachError(reflect.ValueOf(resp).Elem(), "", func(name string, code int16, message string) {
		if key := kmsg.Key(q.Key()); code == invalidConfig || key == kmsg.AlterConfigs || key == kmsg.IncrementalAlterConfigs {
			message = quotedValue.ReplaceAllString(message, "…")
		}
		if reason == "" {
			reason = message
		}
		if name != "" {
			refused.add("%s: %s", name, kerr.TypedErrorForCode(code).Message)
		}
	})
	if reason != "" {
		fields = append(fields, "reason", clip(reason))
	}
	if refused.count > 0 {
		fields = append(fields, "refused", refused.names)
	}
	return fields
}

// eachError calls see for each error in a part of a response. name is that of the enclosing resource.
func eachError(part reflect.Value, name string, see func(name string, code int16, message string)) {
	text := func(field string) string {
		if v := reflect.Indirect(part.FieldByName(field)); v.Kind() == reflect.String {
			return v.String()
		}
		return ""
	}
	name += text("Topic") + text("ResourceName") + text("User") + text("Feature")
	if code := part.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
		see(name, int16(code.Int()), text("ErrorMessage"))
	}
	for _, field := range []string{"Topics", "Partitions", "Resources", "Results", "Entries"} {
		if list := part.FieldByName(field); list.Kind() == reflect.Slice && list.Type().Elem().Kind() == reflect.Struct {
			for i := range list.Len() {
				eachError(list.Index(i), name, see)
			}
		}
	}
}
