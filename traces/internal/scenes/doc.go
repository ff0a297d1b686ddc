// Package scenes tracks the possible states of each node separately.
//
// It serves runs in which all hidden steps must be tried, where a [worlds.World] for every combination of node
// states would be too many. A node's possible states are independent of the other nodes' as long as its messages
// are recorded (local.go). Where they are not, there are several scenes (scene.go). An untraced node is validated
// at the end (silent.go). Finally one remaining behaviour is replayed in a world, to check the properties.
package scenes
