// Package crashtest tests disk code by injecting a crash or a failure at every operation.
//
// Read [Case] first. A case is a sequence of disk operations, with the recovery that a later process performs. Then
//
//   - [Sweep] crashes it at every operation, takes every disk that the crash can leave,
//     starts on each, crashes that as well at every operation, and so on until no new
//     disk turns up;
//   - [Flushes] leaves each flush out in turn, and wants Sweep to notice;
//   - [Failures] makes every operation and every read fail, in every way.
//
// The disk is an [fs.Double]. Every subset of the unflushed sectors is tried ([fs.Double.Crashes]), so a case
// should leave few operations unflushed at a time. There can be many cases.
package crashtest
