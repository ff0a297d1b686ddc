// Package crashtest tests disk code by injecting a crash or a failure at every operation.
//
// Read [Case] first. A case is a sequence of disk operations, with the recovery that a later process performs.
//
//   - [Sweep] crashes the case at every operation, recovers every disk that a crash can leave,
//     crashes each recovery at every operation too, and so on until no new
//     disk appears;
//   - [Flushes] omits each flush in turn, and requires Sweep to detect the omission;
//   - [Failures] makes every operation and every read fail, in every way.
//
// The disk is an [fs.Double]. Every subset of the unflushed sectors is tried ([fs.Double.Crashes]), so a case
// should leave few operations unflushed at a time. There can be many cases.
package crashtest
