// Package wrongfiles tests how the implementation reads a log directory in which one file is wrong.
//
// Its test writes small directories, and edits each file in every way of a few kinds: each byte gets other values, and the file
// ends at each length, is one byte longer, or is missing. It then opens the directory as a starting replica does, and reads all
// of it. The replica may refuse any edit. Otherwise:
//
//   - After an edit that a checksum or another file contradicts, it must read what was written.
//   - After an edit of a batch whose checksum is computed again, or of bytes that nothing protects, it must read what an
//     independent reader of Kafka's formats does: franz-go's, or encoding/json. Those bytes are quorum-state, and the epochs of
//     the batches in a directory that Kafka has used last.
//
// The simulation (internal/simulation) damages the disks of running programs, and judges their repair. It draws few of these edits,
// and none with a valid checksum.
package wrongfiles
