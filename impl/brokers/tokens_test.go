package brokers

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A token can be renewed up to its maximum lifetime. Then it expires and is removed.
func TestTokenLifetime(t *testing.T) {
	r := newFixture(t)
	r.env.Settings = &Settings{Tokens: TokenSettings{Secret: "secret", MaxLifetime: 1500, Expiry: 1000}}
	r.env.Client = Client{Principal: "User:alice", MayUseTokens: true}
	start := r.now.UnixMilli()
	all, token := CreateToken(r.m, new(kmsg.CreateDelegationTokenRequest), r.at())
	r.write(all)
	require.Equal(t, start+1000, token.ExpiryTimestamp)
	renewAfter := func(wait time.Duration) *kmsg.RenewDelegationTokenResponse {
		r.now = r.now.Add(wait)
		all, resp := RenewToken(r.m, &kmsg.RenewDelegationTokenRequest{HMAC: token.HMAC}, r.at())
		r.write(all)
		return resp
	}
	require.Equal(t, start+1500, renewAfter(time.Second).ExpiryTimestamp)
	require.Empty(t, SweepTokens(r.m, r.at()))
	require.Equal(t, kerr.DelegationTokenExpired.Code, renewAfter(time.Second).ErrorCode)
	r.write(SweepTokens(r.m, r.at()))
	require.Empty(t, slices.Collect(r.m.Tokens()))
	require.Equal(t, kerr.DelegationTokenNotFound.Code, renewAfter(0).ErrorCode)
}
