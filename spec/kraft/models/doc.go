// Package models has the bounded models of KRaft, their expected counts (pins.go), and the mutations
// (mutations.go).
package models
