package brokers

import (
	"crypto/hmac"
	"crypto/sha512"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TokenSettings configure delegation tokens (KIP-48, KIP-900).
type TokenSettings struct {
	// Secret is delegation.token.secret.key, which the brokers must share. Without it, tokens are disabled.
	Secret string
	// MaxLifetime and Expiry are delegation.token.max.lifetime.ms and delegation.token.expiry.time.ms.
	MaxLifetime, Expiry int64
	// Check is delegation.token.expiry.check.interval.ms.
	Check time.Duration
}

func (s TokenSettings) hmac(tokenID string) []byte {
	mac := hmac.New(sha512.New, []byte(s.Secret))
	mac.Write([]byte(tokenID))
	return mac.Sum(nil)
}

// createTokens is the ACL operation that lets a client create tokens for another user (KIP-373).
const createTokens kmsg.ACLOperation = 13

// CreateToken handles CreateDelegationToken (DelegationTokenControlManager.createDelegationToken).
func CreateToken(m *image.Image, q *kmsg.CreateDelegationTokenRequest, e *Env) ([][]byte, *kmsg.CreateDelegationTokenResponse) {
	d, s := &draft{Env: e, m: m}, e.configuration().Tokens
	resp := q.ResponseKind().(*kmsg.CreateDelegationTokenResponse)
	t := &records.DelegationTokenRecord{Owner: e.Client.Principal, Requester: e.Client.Principal}
	if q.OwnerPrincipalName != nil && *q.OwnerPrincipalName != "" {
		if q.OwnerPrincipalType == nil {
			resp.ErrorCode = kerr.InvalidPrincipalType.Code
			return nil, resp
		}
		t.Owner = *q.OwnerPrincipalType + ":" + *q.OwnerPrincipalName
	}
	resp.PrincipalType, resp.PrincipalName, _ = strings.Cut(t.Owner, ":")
	resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName, _ = strings.Cut(t.Requester, ":")
	if !e.Client.MayUseTokens || t.Owner != t.Requester && !e.Rights.May(createTokens, kmsg.ACLResourceTypeUser, t.Owner) {
		resp.ErrorCode, resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = kerr.DelegationTokenAuthorizationFailed.Code, -1, -1, -1
		if !e.Client.MayUseTokens {
			resp.ErrorCode = kerr.DelegationTokenRequestNotAllowed.Code
		}
		return nil, resp
	}
	err := d.refuseTokens()
	for _, r := range q.Renewers {
		t.Renewers = append(t.Renewers, "User:"+r.PrincipalName)
		if err == nil && r.PrincipalType != "User" {
			err = kerr.InvalidPrincipalType
		}
	}
	if err == nil && (unreadable(t.Owner, t.Requester) || unreadable(t.Renewers...)) {
		err = kerr.InvalidRequest
	}
	if err != nil {
		resp.ErrorCode = err.Code
		return nil, resp
	}
	t.TokenID, t.IssueTimestamp = d.newID().String(), e.Now.UnixMilli()
	t.MaxTimestamp = d.after(capped(q.MaxLifetimeMillis, s.MaxLifetime))
	t.ExpirationTimestamp = min(t.MaxTimestamp, d.after(s.Expiry))
	d.write(t)
	resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = t.IssueTimestamp, t.ExpirationTimestamp, t.MaxTimestamp
	resp.TokenID, resp.HMAC = t.TokenID, s.hmac(t.TokenID)
	d.cache().addToken(t.TokenID, resp.HMAC)
	return d.records, resp
}

// RenewToken handles RenewDelegationToken.
func RenewToken(m *image.Image, q *kmsg.RenewDelegationTokenRequest, e *Env) ([][]byte, *kmsg.RenewDelegationTokenResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.RenewDelegationTokenResponse)
	switch t, err := d.token(q.HMAC, &resp.ExpiryTimestamp); {
	case err != nil:
		resp.ErrorCode = err.Code
	case d.expired(t):
		resp.ErrorCode = kerr.DelegationTokenExpired.Code
	case !d.mayRenew(t):
		resp.ErrorCode = kerr.DelegationTokenOwnerMismatch.Code
	default:
		resp.ExpiryTimestamp = d.expireAfter(*t, capped(q.RenewTimeMillis, e.configuration().Tokens.Expiry))
	}
	return d.records, resp
}

// ExpireToken handles ExpireDelegationToken. A negative period revokes the token.
func ExpireToken(m *image.Image, q *kmsg.ExpireDelegationTokenRequest, e *Env) ([][]byte, *kmsg.ExpireDelegationTokenResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.ExpireDelegationTokenResponse)
	switch t, err := d.token(q.HMAC, &resp.ExpiryTimestamp); {
	case err != nil:
		resp.ErrorCode = err.Code
	case !d.mayRenew(t):
		resp.ErrorCode = kerr.DelegationTokenOwnerMismatch.Code
	case q.ExpiryPeriodMillis < 0:
		resp.ExpiryTimestamp = e.Now.UnixMilli()
		d.write(&records.RemoveDelegationTokenRecord{TokenID: t.TokenID})
	case d.expired(t):
		resp.ErrorCode = kerr.DelegationTokenExpired.Code
	default:
		resp.ExpiryTimestamp = d.expireAfter(*t, q.ExpiryPeriodMillis)
	}
	return d.records, resp
}

// SweepTokens removes the tokens that have expired.
func SweepTokens(m *image.Image, e *Env) [][]byte {
	d := &draft{Env: e, m: m}
	for t := range m.Tokens() {
		if d.expired(t) {
			d.write(&records.RemoveDelegationTokenRecord{TokenID: t.TokenID})
		}
	}
	return d.records
}

// refuseTokens returns an error if the cluster does not support delegation tokens.
func (d *draft) refuseTokens() *kerr.Error {
	switch {
	case d.configuration().Tokens.Secret == "":
		return kerr.DelegationTokenAuthDisabled
	case d.m.Version() < hasTokens:
		return kerr.UnsupportedVersion
	}
	return nil
}

// token returns the token with an HMAC. If the client may not use tokens, it sets expiry to -1, as Kafka does.
func (d *draft) token(mac []byte, expiry *int64) (*records.DelegationTokenRecord, *kerr.Error) {
	if !d.Client.MayUseTokens {
		*expiry = -1
		return nil, kerr.DelegationTokenRequestNotAllowed
	}
	if err := d.refuseTokens(); err != nil {
		return nil, err
	}
	if t := d.tokenOf(mac); t != nil {
		return t, nil
	}
	return nil, kerr.DelegationTokenNotFound
}

func (d *draft) mayRenew(t *records.DelegationTokenRecord) bool {
	return t.Owner == d.Client.Principal || slices.Contains(t.Renewers, d.Client.Principal)
}

func (d *draft) expired(t *records.DelegationTokenRecord) bool {
	return min(t.MaxTimestamp, t.ExpirationTimestamp) < d.Now.UnixMilli()
}

// expireAfter writes a token with a new expiry, and returns the expiry.
func (d *draft) expireAfter(t records.DelegationTokenRecord, millis int64) int64 {
	t.ExpirationTimestamp = min(t.MaxTimestamp, d.after(millis))
	d.write(&t)
	return t.ExpirationTimestamp
}

// after returns the timestamp that is millis from now, without overflow.
func (d *draft) after(millis int64) int64 {
	now := d.Now.UnixMilli()
	return now + min(millis, math.MaxInt64-now)
}

// capped returns the requested period, or the limit if none or a longer one was requested.
func capped(requested, limit int64) int64 {
	if requested <= 0 {
		return limit
	}
	return min(requested, limit)
}
