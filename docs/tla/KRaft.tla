-------------------------------- MODULE KRaft --------------------------------
(* The TLA+ version of the specification in spec/, for TLC. See README.md.            *)
EXTENDS Mutations
=============================================================================
