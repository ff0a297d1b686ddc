package brokers

import (
	"cmp"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterCredentials handles AlterUserScramCredentials (ScramControlManager.alterCredentials). Each user gets one
// result, with the first error.
func AlterCredentials(m *image.Image, q *kmsg.AlterUserSCRAMCredentialsRequest, e *Env) ([][]byte, *kmsg.AlterUserSCRAMCredentialsResponse) {
	type change struct {
		user   string
		record records.Record
		wrong  *refusal
	}
	var all []*change
	of := map[string]*change{}
	add := func(c *change) {
		if first := of[c.user]; first != nil {
			first.wrong = cmp.Or(first.wrong, refused(kerr.DuplicateResource, "a request may change only one credential per user"))
			return
		}
		of[c.user], all = c, append(all, c)
	}
	for _, u := range q.Deletions {
		r := &records.RemoveUserScramCredentialRecord{Name: u.Name, Mechanism: u.Mechanism}
		wrong := refuseUser(m, u.Name, u.Mechanism)
		if wrong == nil && m.Replaced(r) == nil {
			wrong = refused(kerr.ResourceNotFound, "the user has no %s credential", metadata.ScramMechanism(u.Mechanism))
		}
		add(&change{u.Name, r, wrong})
	}
	for _, u := range q.Upsertions {
		wrong := refuseUser(m, u.Name, u.Mechanism)
		if wrong == nil && (u.Iterations < metadata.MinScramIterations || u.Iterations > metadata.MaxScramIterations) {
			wrong = refused(kerr.UnacceptableCredential, "%d iterations: want %d to %d", u.Iterations, metadata.MinScramIterations, metadata.MaxScramIterations)
		}
		if wrong == nil {
			wrong = refuseSecret(&u)
		}
		c := metadata.ScramMechanism(u.Mechanism).Credential(u.Name, u.Salt, u.SaltedPassword, u.Iterations)
		add(&change{u.Name, &records.UserScramCredentialRecord{
			Name: u.Name, Mechanism: u.Mechanism, Salt: u.Salt, StoredKey: c.StoredKey, ServerKey: c.ServerKey, Iterations: u.Iterations,
		}, wrong})
	}
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	tooMany := refuseCount(len(all), "users")
	for _, c := range all {
		out := kmsg.AlterUserSCRAMCredentialsResponseResult{User: c.user}
		out.ErrorCode, out.ErrorMessage = cmp.Or(tooMany, c.wrong).fields()
		if out.ErrorCode == 0 {
			d.write(c.record)
		}
		resp.Results = append(resp.Results, out)
	}
	return d.records, resp
}

// maxSalt is the maximum length of a salt (ScramControlManager.MAX_SALT_LENGTH).
const maxSalt = 1024

// refuseSecret refuses an oversized salt, and a salted password with which nobody could log in. The mechanism must be valid.
func refuseSecret(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) *refusal {
	switch want := metadata.ScramMechanism(u.Mechanism).Size(); {
	case len(u.Salt) > maxSalt:
		return refused(kerr.UnacceptableCredential, "the salt has %d bytes: want at most %d", len(u.Salt), maxSalt)
	case len(u.SaltedPassword) != want:
		return refused(kerr.UnacceptableCredential, "the salted password has %d bytes: want %d", len(u.SaltedPassword), want)
	}
	return nil
}

// refuseUser returns why a user name or mechanism is invalid, or nil.
func refuseUser(m *image.Image, name string, mechanism int8) *refusal {
	switch by := metadata.ScramMechanism(mechanism); {
	case m.Version() < metadata.ScramVersion:
		return refused(kerr.UnsupportedVersion, "SCRAM needs metadata.version %s", metadata.ScramVersion)
	case name == "":
		return refused(kerr.UnacceptableCredential, "the user name is empty")
	case unreadable(name):
		return refusedText
	case by != metadata.ScramSHA256 && by != metadata.ScramSHA512:
		return refused(kerr.UnsupportedSaslMechanism, "%s: want %s or %s", by, metadata.ScramSHA256, metadata.ScramSHA512)
	}
	return nil
}
