//go:build !race && !purego

#include "textflag.h"

TEXT ·cpuid(SB), NOSPLIT, $0-20
	MOVL leaf+0(FP), AX
	XORL CX, CX
	CPUID
	MOVL AX, ax+8(FP)
	MOVL BX, bx+12(FP)
	MOVL CX, cx+16(FP)
	RET

TEXT ·xgetbv(SB), NOSPLIT, $0-4
	XORL CX, CX
	XGETBV
	MOVL AX, ret+0(FP)
	RET

// HOME computes the key (BX) and the home slot (DX) of the fingerprint in AX.
// R8 holds the number of slots, and R9 holds Spread.
#define HOME \
	MOVQ  AX, BX \
	SHRQ  $32, BX \
	XORQ  AX, BX \
	IMULQ R9, BX \
	MOVQ  BX, AX \
	MULQ  R8

// It makes three passes, so that cache misses overlap and few branches depend on the table's contents:
// prefetch, drop the keys that are in their first four slots, insert the rest.
TEXT ·insertSIMD(SB), 0, $1024-64
	MOVQ slots_base+0(FP), DI
	MOVQ slots_len+8(FP), R8
	MOVQ fps_base+24(FP), SI
	MOVQ fps_len+32(FP), R10
	MOVQ $0x9e3779b97f4a7c15, R9
	LEAQ -4(R8), R13             // the last slot at which four slots can be loaded
	XORL CX, CX

prefetch:
	MOVQ       (SI)(CX*8), AX
	HOME
	MOVQ       BX, (SP)(CX*8)
	MOVQ       DX, 512(SP)(CX*8)
	PREFETCHT0 (DI)(DX*8)
	PREFETCHT0 24(DI)(DX*8)
	INCQ       CX
	CMPQ       CX, R10
	JB         prefetch

	XORL R11, R11 // candidates
	XORL CX, CX
	MOVL $1, BX

known:
	MOVQ         512(SP)(CX*8), DX
	CMPQ         DX, R13
	CMOVQHI      R13, DX
	VPBROADCASTQ (SP)(CX*8), Y0
	VPCMPEQQ     (DI)(DX*8), Y0, Y0
	MOVQ         R11, AX
	ORQ          BX, AX
	VPTEST       Y0, Y0
	CMOVQEQ      AX, R11
	ADDQ         BX, BX
	INCQ         CX
	CMPQ         CX, R10
	JB           known

	XORL  R12, R12   // fresh
	XORL  R10, R10   // left
	VPXOR Y2, Y2, Y2
	JMP   more

candidate:
	TZCNTQ       R11, CX
	BLSRQ        R11, R11
	MOVQ         (SP)(CX*8), BX
	MOVQ         512(SP)(CX*8), DX
	VPBROADCASTQ (SP)(CX*8), Y0

probe:
	CMPQ      DX, R13
	JHI       leave
	VMOVDQU   (DI)(DX*8), Y1
	VPCMPEQQ  Y1, Y0, Y3
	VPCMPEQQ  Y1, Y2, Y1
	VPOR      Y1, Y3, Y1
	VMOVMSKPD Y1, AX
	TZCNTL    AX, AX
	JCC       claim
	ADDQ      $4, DX
	JMP       probe

leave:
	BTSQ CX, R10
	JMP  more

claim:
	ADDQ     AX, DX
	XORL     AX, AX
	MOVQ     R12, SI
	BTSQ     CX, SI
	LOCK
	CMPXCHGQ BX, (DI)(DX*8)
	CMOVQEQ  SI, R12
	CMOVQEQ  BX, AX
	CMPQ     AX, BX
	JNE      probe          // another worker has put another key there

more:
	TESTQ R11, R11
	JNE   candidate
	VZEROUPPER
	MOVQ  R12, fresh+48(FP)
	MOVQ  R10, left+56(FP)
	RET

TEXT ·prefetchSIMD(SB), NOSPLIT, $0-72
	MOVQ slots_base+0(FP), DI
	MOVQ slots_len+8(FP), R8
	MOVQ tags_base+24(FP), R11
	MOVQ fps_base+48(FP), SI
	MOVQ fps_len+56(FP), CX
	MOVQ $0x9e3779b97f4a7c15, R9
	JMP  more

next:
	MOVQ       (SI), AX
	HOME
	PREFETCHT0 (DI)(DX*8)
	PREFETCHT0 (R11)(DX*4)
	ADDQ       $8, SI

more:
	DECQ CX
	JGE  next
	RET

// Every word is written as if it had changed, and the output advances only if it has.
TEXT ·packSIMD(SB), NOSPLIT, $0-56
	MOVQ  dst+0(FP), DI
	MOVQ  before_base+8(FP), DX
	MOVQ  before_len+16(FP), R8
	MOVQ  mask+40(FP), R11
	LEAQ  ·gather(SB), R9
	VPXOR X2, X2, X2
	JMP   more

state:
	TZCNTQ R11, SI
	BLSRQ  R11, R11
	IMULQ  R8, SI
	SHLQ   $3, SI
	ADDQ   states+32(FP), SI
	XORL   CX, CX

group:
	MOVQ DI, R10   // the group's first byte
	INCQ DI
	XORL R12, R12  // that byte's value
	MOVL $1, R13

word:
	VMOVQ     (SI)(CX*8), X0
	VMOVQ     (DX)(CX*8), X1
	VMOVQ     X0, (DX)(CX*8)
	VPXOR     X0, X1, X0
	VPCMPEQB  X0, X2, X1
	VPMOVMSKB X1, AX
	XORL      $0xffff, AX
	VMOVQ     (R9)(AX*8), X1
	VPSHUFB   X1, X0, X0
	MOVB      AX, (DI)
	VMOVQ     X0, 1(DI)
	POPCNTL   AX, BX
	NEGL      AX
	SBBL      AX, AX
	SUBL      AX, BX
	ADDQ      BX, DI
	ANDL      R13, AX
	ORL       AX, R12
	INCQ      CX
	CMPQ      CX, R8
	JEQ       last
	ADDB      R13, R13
	JCC       word
	MOVB      R12, (R10)
	JMP       group

last:
	MOVB R12, (R10)

more:
	TESTQ R11, R11
	JNE   state
	SUBQ  dst+0(FP), DI
	MOVQ  DI, ret+48(FP)
	RET

TEXT ·unpackSIMD(SB), NOSPLIT, $0-72
	MOVQ src+0(FP), SI
	MOVQ before_base+16(FP), DX
	MOVQ before_len+24(FP), R8
	MOVQ states+40(FP), DI
	LEAQ ·scatter(SB), R9
	XORL R11, R11

state:
	MOVQ SI, R13
	SUBQ src+0(FP), R13
	CMPQ R11, n+48(FP)
	JEQ  done
	CMPQ R13, limit+8(FP)
	JGE  done
	XORL CX, CX

copy:
	MOVQ (DX)(CX*8), AX
	MOVQ AX, (DI)(CX*8)
	INCQ CX
	CMPQ CX, R8
	JB   copy
	XORL R10, R10       // the group's first word

group:
	MOVBLZX (SI), R12
	INCQ    SI
	TESTL   R12, R12
	JEQ     unchanged

word:
	TZCNTL  R12, CX
	ADDQ    R10, CX
	CMPQ    CX, R8
	JAE     done
	MOVBLZX (SI), AX
	VMOVQ   1(SI), X0
	VMOVQ   (R9)(AX*8), X1
	VPSHUFB X1, X0, X0
	VMOVQ   X0, BX
	XORQ    BX, (DI)(CX*8)
	POPCNTL AX, AX
	LEAQ    1(SI)(AX*1), SI
	BLSRL   R12, R12
	JNE     word

unchanged:
	ADDQ $8, R10
	CMPQ R10, R8
	JB   group
	MOVQ DI, DX
	LEAQ (DI)(R8*8), DI
	INCQ R11
	JMP  state

done:
	MOVQ R11, unpacked+56(FP)
	MOVQ R13, read+64(FP)
	RET
