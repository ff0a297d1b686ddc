//go:build race

package testlevel

const raceDetector = true
