/*
 * Reads in one round trip, and learning from the acceptors, for the SPIN model checker. The rules are named after those
 * of cluster-node/paxos/rules.ts, and learners-searches.ts defines the bounds.
 *
 * paxos.pml shows that a value is safe once a quorum has it on disk under one ballot. This model takes that as given,
 * and follows one leader, node 0 with ballot 1, whose barrier is decided. A rival with ballot 2 may depose it.
 *
 * There are no message queues: a node may act on any vote or notice that was ever sent, or never. A read is one step,
 * in which any set of nodes answers. Whatever happens between a read's start and an answer can only raise the answer's
 * promise and slots, except for a restart, which may as well come before the read. The same step stands for a follower's
 * query and for the leader's heartbeat round.
 */

#define NODES (VOTERS + LEARNERS)
#define EACH(n) for (n : 0 .. NODES - 1)
#define HAS(set, n) (((set) >> (n)) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define VOTING(set) SIZE((set) & ((1 << VOTERS) - 1))
#define MIN(x, y) ((x) < (y) -> (x) : (y))
#define MAX(x, y) ((x) > (y) -> (x) : (y))
#define UNKNOWN 9

/* The rules. OFF_name is 1 in the search for a counterexample without that rule. */
#define counted(set) (OFF_voters -> SIZE(set) : VOTING(set))
#define phase2(set) (counted(set) >= (OFF_quorumSizes -> 2 : PHASE2))
/* A node in another configuration may take any one member for a quorum. */
#define isQuorum(set) (phase2(set) || (OFF_sharesQuorums && (set) != 0))
#define vote(n) (OFF_isAnswer && promised[n] == 2 -> SLOTS : (OFF_voteAfterSync && n == 0 -> received[n] : durable[n]))
#define learnedUpTo(n) MIN((OFF_withinInvitation && invited[n] > 0 -> SLOTS : invited[n]), (OFF_ownCopy -> received[n] : durable[n]))
#define knownUpTo(n) (OFF_knownUpTo -> decided[n] : MAX(decided[n], acceptedAtStart[n]))
#define reportOf(n) (isOld[n] -> (OFF_oldReplyIsUnknown -> decided[n] : UNKNOWN) : knownUpTo(n))
#define mayHaveLearned(invitedUpTo, known) (OFF_mayHaveLearned -> 0 : (OFF_asksInvitees -> invitedUpTo : MIN(invitedUpTo, known)))
#define confirmsLeader(n) (OFF_confirmsLeader || promised[n] == 1)

byte promised[NODES] = 1;
byte received[NODES], durable[NODES], decided[NODES];
byte invited[NODES];         /* as the leader has recorded it */
byte acceptedAtStart[NODES];
bool isOld[NODES];           /* it was downgraded to 0.8.0 */
byte crashes;

/* The highest slot that any node has decided. A write of the rival counts as SLOTS + 1. */
byte visible;

hidden byte n, s, set, slot;

/* The properties. A failed assertion names its property. */
hidden byte decidedIsDurable, readsSeeAllDecided, readsWaitForNoDisk;

inline decide(me) {
  decided[me]++;
  set = 0;
  EACH(n) { set = set | ((durable[n] >= decided[me]) << n) }
  decidedIsDurable = VOTING(set) >= PHASE2;
  assert(decidedIsDurable);
  visible = MAX(visible, decided[me])
}

/* Leadership.#sendBatch and LeaderInvitations.extend */
inline propose(invitees) {
  if
  :: promised[0] == 1 && received[0] < SLOTS ->
     received[0]++;
     printf("propose: slot %d, invitees %d\n", received[0], invitees);
     EACH(n) { invited[n] = (HAS(invitees, n) -> received[0] : invited[n]) }
  :: else
  fi
}

inline onAccept(me) {
  if
  :: promised[me] == 1 && received[me] < received[0] -> received[me]++; printf("onAccept: node %d\n", me)
  :: else
  fi
}

inline sync(me) {
  printf("sync: node %d\n", me);
  durable[me] = received[me]
}

/* Leadership.count at node 0, and VoteExchange.#count at the others. */
inline count(me) {
  s = decided[me] + 1;
  set = 0;
  EACH(n) { set = set | ((vote(n) >= s) << n) }
  if
  :: me == 0 && s <= received[0] && phase2(set) -> printf("count: the leader, slot %d\n", s); decide(me)
  :: me > 0 && !isOld[me] && s <= learnedUpTo(me) && isQuorum(set) -> printf("count: node %d, slot %d\n", me, s); decide(me)
  :: else
  fi
}

/* A notice, from the leader or in the answer to a read, or a page of decided entries. */
inline learn(me, peer) {
  if
  :: decided[me] < decided[peer] -> printf("learn: node %d from %d\n", me, peer); decide(me)
  :: else
  fi
}

/* A promise follows the earlier records to the disk. With a phase 1 quorum, the rival may acknowledge a write. */
inline promise(me) {
  printf("promise: node %d\n", me);
  durable[me] = received[me];
  promised[me] = 2;
  set = 0;
  EACH(n) { set = set | ((promised[n] == 2) << n) }
  visible = (VOTING(set) > VOTERS - PHASE2 -> SLOTS + 1 : visible)
}

/* A restart loses the decided slot. A leader that restarts never leads under its ballot again, so it needs no step. */
inline restart(me, downgrades) {
  printf("restart: node %d, downgraded %d\n", me, downgrades);
  received[me] = durable[me];
  acceptedAtStart[me] = durable[me];
  decided[me] = 0;
  isOld[me] = downgrades;
  crashes++
}

/* ReadPoll.readSlot and ReadConfirmation.confirm. Without `freshAnswers`, the answers date from the very start. */
inline read(answering) {
  set = 0;
  slot = decided[0];
  EACH(n) {
    set = set | ((HAS(answering, n) && (confirmsLeader(n) || (OFF_freshAnswers && n > 0))) << n);
    s = (HAS(answering, n) -> reportOf(n) : UNKNOWN);
    s = mayHaveLearned(invited[n], s);
    slot = MAX(slot, s)
  }
  if
  :: promised[0] == 1 && isQuorum(set) ->
     printf("read: answers %d, slot %d\n", answering, slot);
     readsSeeAllDecided = slot >= visible;
     assert(readsSeeAllDecided);
     readsWaitForNoDisk = slot <= visible || crashes > 0 || SIZE(answering) < NODES;
     assert(readsWaitForNoDisk)
  :: else
  fi
}

/* Nothing may jump into or out of a d_step, as the end of a loop would. */
#define STEP(action) skip; d_step { action; skip }

/* Only the leader and the first INVITEES followers decide anything. */
active proctype cluster() {
  byte x, y;
end:
  do
  :: atomic {
       if
       :: select(x : 0 .. (1 << INVITEES) - 1); STEP(propose(2 * x))
       :: select(x : 1 .. NODES - 1); STEP(onAccept(x))
       :: select(x : 0 .. NODES - 1); STEP(sync(x))
       :: select(x : 0 .. INVITEES); STEP(count(x))
       :: select(x : 0 .. INVITEES); select(y : 0 .. INVITEES); STEP(learn(x, y))
       :: select(x : 0 .. NODES - 1); STEP(promise(x))
       :: crashes < CRASHES -> select(x : 1 .. INVITEES); select(y : 0 .. 1); STEP(restart(x, y))
       :: select(x : 0 .. (1 << (NODES - 1)) - 1); STEP(read(2 * x + 1))
       fi;
       x = 0;
       y = 0
     }
  od
}
