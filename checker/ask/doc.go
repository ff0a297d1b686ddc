// Package ask answers queries about a specification other than whether its properties hold: how a state is
// reached ([Find]), why an action is disabled ([Why]), how two variants differ ([Diff]), the state graph of a small
// model ([Graph]), and whether a trace is a behaviour ([Replay]). [Runnable] offers all of them to programs that do
// not know the state type.
package ask
