/*
 * How recoveries and restores end, for the SPIN model checker. attempts-searches.ts defines the bounds, and
 * docs/internals/development.md lists what is left out.
 *
 * Two consoles give commands. Each command reaches any subset of three hosts, and may die before any step or halfway
 * through it. Hosts are wiped, and a test write may arrive late. At any point all hosts may return, and one console,
 * which may be new, then follows the advice. These reductions keep the search small:
 *
 * - One command runs at a time. The lock orders commands that share a host, and the others do not affect each other.
 * - A record is an attempt and its phase. The rest of the record follows from how that attempt began.
 * - Attempt 0 is the first generation. Every host is one of its founders.
 * - A generation counts as having acknowledged writes as soon as it has committed.
 */

#define ATTEMPTS (COMMANDS + 1)
#define ALL 7
#define EACH_HOST(h) for (h : 0 .. 2)
#define EACH_ATTEMPT(a) for (a : 1 .. ATTEMPTS)
#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define WHEN(condition, action) if :: condition -> action :: else fi

#define STOPPING 0
#define BEGUN 1
#define COMMITTED 2
#define ABANDONED 3
#define RECORD(a, phase) (4 * (a) + (phase))
#define ATTEMPT(r) ((r) / 4)
#define PHASE(r) ((r) % 4)
#define NONE 255

#define RECOVER 1
#define RESTORE 2
#define CONTINUE 3
#define ABANDON 4

typedef Attempt {
  byte number;
  byte previous;   /* the generation that its console wanted before */
  byte base;       /* the last generation that its console knew to have committed */
  byte chain;      /* this attempt, and the attempts since the base that it replaces */
  byte counter;    /* the highest record number that its console had seen */
  byte founders;
  byte cannotBeAbandoned;    /* an attempt that it replaces may have committed */
  byte isRestore;
  byte seedOn;     /* the consoles that have its seed */
  byte runsOn;     /* the hosts whose node runs in its generation */
  byte entryOn;    /* the hosts whose disk has its first entry */
  byte wipedOn     /* the hosts that were wiped since it began */
}
Attempt attempt[ATTEMPTS + 1];
byte attempts, commands, wipes;
byte onHost[3] = COMMITTED;
byte onConsole[2] = COMMITTED;
byte lateWrite;            /* the attempt whose test write is still on its way */

/* What only the properties observe. */
byte committed = 1;
byte discarded;

/* The command in progress. These are 0 between commands. */
byte console, reached, action, targets, some, own, begun, advised;
bool isCalm, isDead, isDone;

/* Scratch variables of one step, which are not part of the state. */
hidden byte h, a, evidence, ok, other, held, theirs, ours;
hidden int rank, ownRank;

/* The properties. A failed assertion names its property. */
hidden byte adviceEnds, adviceStopsNoServingGeneration, commitIsNotGivenUp, discardLosesNoWrite;

#define MINE onConsole[console]
#define LAST attempt[ATTEMPT(MINE)]
#define BALLOT(a) (attempt[a].number * 8 + (a))
#define IS_MAJORITY(set, a) (2 * COUNT((set) & attempt[a].founders) > COUNT(attempt[a].founders))
#define HAS_QUORUM(a) IS_MAJORITY(attempt[a].runsOn & reached, a)
#define SERVES(a) (HAS(committed, a) && HAS_QUORUM(a))
#define IS_OPEN(r) (PHASE(r) == STOPPING || PHASE(r) == BEGUN)
/* The counter skips to the next block when a generation begins. */
#define COUNTER(r) (PHASE(r) == STOPPING || attempt[ATTEMPT(r)].founders == 0 -> attempt[ATTEMPT(r)].counter + 1 + PHASE(r) / 3 : \
  (attempt[ATTEMPT(r)].counter / 16 + 1) * 16 + PHASE(r))
#define WANTED(r) (PHASE(r) == STOPPING -> attempt[ATTEMPT(r)].previous : \
  (PHASE(r) == ABANDONED -> attempt[ATTEMPT(r)].base : ATTEMPT(r)))

/* The newest generation of a record that the record itself, or the evidence, shows to have committed. */
inline findCommitted(r, result) {
  result = (PHASE(r) == COMMITTED -> ATTEMPT(r) : attempt[ATTEMPT(r)].base);
  EACH_ATTEMPT(a) { WHEN(IS_OPEN(r) && HAS(attempt[ATTEMPT(r)].chain & evidence, a), result = a) }
}

/* The one order: by the committed generation, and then by the counter. */
inline findRank(r, newest, result) {
  findCommitted(r, newest);
  result = ((OFF_committedRanksFirst -> 0 : BALLOT(newest)) * 256 + COUNTER(r)) * 8 + ATTEMPT(r)
}

/* Takes the highest record. Running nodes report whether their generation has committed. */
inline follow() {
  evidence = 0;
  EACH_ATTEMPT(a) {
    WHEN(HAS(committed, a) && (attempt[a].runsOn & attempt[a].entryOn & reached), evidence = evidence | BIT(a))
  }
  WHEN(OFF_reportsProveCommit, evidence = evidence & BIT(WANTED(MINE)));
  findCommitted(MINE, ours);
  evidence = evidence | BIT(ours);
  EACH_HOST(h) {
    if
    :: HAS(reached, h) && onHost[h] != NONE ->
       other = onHost[h];
       findRank(MINE, ours, ownRank);
       findRank(other, theirs, rank);
       /* Without the rule, a committed generation outranks only the records of lower numbers. */
       ok = OFF_committedRanksFirst && attempt[WANTED(other)].number < attempt[ours].number;
       if
       :: rank > ownRank && !ok ->
          printf("follow: console %d takes attempt %d in phase %d from host %d\n", console, ATTEMPT(other), PHASE(other), h);
          commitIsNotGivenUp = BALLOT(theirs) >= BALLOT(ours);
          assert(commitIsNotGivenUp);
          MINE = other
       :: else
       fi
    :: else
    fi
  }
  WHEN(PHASE(MINE) == BEGUN && (HAS(evidence, ATTEMPT(MINE)) || SERVES(ATTEMPT(MINE))), MINE = MINE + 1)
}

/* Sets `ok` if the disks prove that no attempt since the base has committed, or can commit while its nodes are stopped. */
inline classify() {
  held = reached & ~(OFF_wipedFounderProvesNothing -> 0 : attempt[WANTED(MINE)].wipedOn);
  ok = IS_OPEN(MINE) && !LAST.cannotBeAbandoned && (WANTED(MINE) == LAST.base || !(attempt[WANTED(MINE)].founders & ~held));
  EACH_ATTEMPT(a) { WHEN(HAS(LAST.chain, a) && (attempt[a].entryOn & reached), ok = false) }
}

/* Chooses the hosts that the next step changes. A console that dies reaches only some of them, and no later step. */
inline pick(set) {
  if
  :: isDead -> some = 0
  :: !isDead -> some = (set)
  :: !isDead && !isCalm -> some = 0; isDead = true
  :: !isDead && !isCalm && COUNT(set) > 1 -> some = (set) & ((set) - 1); isDead = true
  :: !isDead && !isCalm && COUNT(set) > 1 -> some = (set) & ~((set) & ((set) - 1)); isDead = true
  fi
}

inline record(phase) {
  WHEN(!isDead, MINE = RECORD(own, phase));
  pick(targets);
  d_step {
    EACH_HOST(h) { WHEN(HAS(some, h), onHost[h] = MINE) }
    WHEN(some, printf("record: attempt %d in phase %d on the hosts in mask %d\n", own, phase, some))
  }
}

inline stopNodes(set) { for (a : 0 .. ATTEMPTS) { attempt[a].runsOn = attempt[a].runsOn & ~(set) } }

/* Paxos completes an entry that one running node has, as soon as a majority runs. */
inline decide(g) {
  if
  :: (attempt[g].entryOn & attempt[g].runsOn) && IS_MAJORITY(attempt[g].runsOn, g) ->
     attempt[g].entryOn = attempt[g].entryOn | attempt[g].runsOn;
     WHEN(!HAS(committed, g), printf("commit: attempt %d\n", g));
     committed = committed | BIT(g);
     discardLosesNoWrite = !HAS(discarded, g);
     assert(discardLosesNoWrite)
  :: else
  fi
}

inline deliverLateWrite() {
  attempt[lateWrite].entryOn = attempt[lateWrite].entryOn | attempt[lateWrite].runsOn;
  decide(lateWrite);
  lateWrite = 0
}

/* Starts the founders, and commits. An ordinary apply takes the same steps. */
inline finish() {
  WHEN(action == CONTINUE, own = ATTEMPT(MINE); printf("continue: console %d, attempt %d, reaches mask %d\n", console, own, reached));
  targets = attempt[own].founders & reached & ~attempt[own].wipedOn;
  pick(targets);
  d_step {
    stopNodes(some);
    attempt[own].runsOn = attempt[own].runsOn | some;
    WHEN(some, printf("start: attempt %d on the hosts in mask %d\n", own, some));
    decide(own)
  }
  if
  :: !isDead && !isCalm && lateWrite == 0 -> lateWrite = own; isDead = true
  :: true
  fi;
  pick(targets);
  d_step { attempt[own].entryOn = attempt[own].entryOn | some; WHEN(!isDead, decide(own)) }
  record(COMMITTED);
  WHEN(!isDead, d_step { stopNodes(reached & ~attempt[own].founders); skip })
}

/* A new attempt replaces those that have not committed, and has a number that no host within reach runs. */
inline begin() {
  d_step {
    attempts++;
    own = attempts;
    ours = WANTED(MINE);
    attempt[own].previous = ours;
    attempt[own].base = (IS_OPEN(MINE) -> LAST.base : ours);
    attempt[own].chain = BIT(own) | (IS_OPEN(MINE) -> LAST.chain : 0);
    classify();
    attempt[own].cannotBeAbandoned = IS_OPEN(MINE) && !ok && !OFF_unprovenAttemptIsFinal;
    other = attempt[ours].number;
    EACH_ATTEMPT(a) { WHEN((attempt[a].runsOn & reached) && attempt[a].number > other, other = attempt[a].number) }
    attempt[own].number = other + 1;
    other = COUNTER(MINE);
    EACH_HOST(h) { WHEN(HAS(reached, h) && onHost[h] != NONE && COUNTER(onHost[h]) > other, other = COUNTER(onHost[h])) }
    attempt[own].counter = other;
    attempt[own].isRestore = action == RESTORE;
    WHEN(OFF_everyRecoveryBeginsAnew, attempt[own].seedOn = BIT(console));
    /* Former members take part only if no member is left. */
    targets = reached & (attempt[ours].founders | attempt[attempt[own].base].founders);
    WHEN(targets == 0, targets = reached);
    printf("begin: console %d, attempt %d, number %d, restore %d, reaches mask %d\n",
      console, own, attempt[own].number, action == RESTORE, reached)
  }
  record(STOPPING);
  pick(reached);
  d_step { stopNodes(some); skip }
  WHEN(!isDead, attempt[own].founders = (action == RESTORE -> attempt[attempt[own].base].founders : targets));
  record(BEGUN)
}

#define CAN_FINISH IS_MAJORITY(reached & ~LAST.wipedOn, ATTEMPT(MINE))

#define CAN_CONTINUE (CAN_FINISH && (PHASE(MINE) == BEGUN && LAST.isRestore || PHASE(MINE) == COMMITTED && ATTEMPT(MINE) > 0))

/*
 * A recovery begins anew unless the wanted generation serves. Without the rule, it continues if this console has the
 * seed, and any other console takes the waiting nodes for a majority that is not lost.
 */
inline admitRecovery() {
  findCommitted(MINE, ours);
  ok = !(PHASE(MINE) != STOPPING && SERVES(WANTED(MINE)));
  WHEN(OFF_everyRecoveryBeginsAnew && PHASE(MINE) == BEGUN && HAS_QUORUM(ATTEMPT(MINE)), ok = false);
  /* A generation whose record is on no host any more is given up only with consent to that loss. */
  EACH_HOST(h) {
    other = (onHost[h] != NONE && PHASE(onHost[h]) != ABANDONED -> WANTED(onHost[h]) : 0);
    adviceStopsNoServingGeneration = !(isCalm && ok && SERVES(other) && BALLOT(other) > BALLOT(ours));
    /* Without that rule this fails too, and would hide the property that its control names. */
    WHEN(OFF_committedRanksFirst, adviceStopsNoServingGeneration = true);
    assert(adviceStopsNoServingGeneration)
  }
  if
  :: PHASE(MINE) == BEGUN && HAS(LAST.seedOn, console) && CAN_FINISH -> action = CONTINUE
  :: else -> WHEN(!ok, printf("recover: console %d is refused, because the majority is not lost\n", console); action = 0)
  fi
}

/* Reads the disks, stops the attempts' nodes, reads again, and only then starts the base's nodes. */
inline abandon() {
  d_step { classify(); isDead = !ok; own = ATTEMPT(MINE); targets = reached }
  /* An attempt that has only stopped nodes has no generation to discard. */
  begun = LAST.chain & ~(PHASE(MINE) == STOPPING -> BIT(own) : 0);
  if
  :: !isDead && lateWrite -> d_step { deliverLateWrite() }
  :: true
  fi;
  pick(targets);
  d_step {
    EACH_ATTEMPT(a) { WHEN(HAS(LAST.chain, a), attempt[a].runsOn = attempt[a].runsOn & ~some) }
    classify();
    isDead = isDead || (!ok && !OFF_readsAgainAfterStop);
    WHEN(!isDead, printf("abandon: console %d, attempt %d, reaches mask %d\n", console, own, reached))
  }
  record(ABANDONED);
  pick(targets);
  d_step {
    WHEN(some, discarded = discarded | begun);
    discardLosesNoWrite = (discarded & committed) == 0;
    assert(discardLosesNoWrite);
    ours = LAST.base;
    EACH_ATTEMPT(a) { some = some & ~attempt[a].runsOn }
    attempt[ours].runsOn = attempt[ours].runsOn | (some & attempt[ours].founders & ~attempt[ours].wipedOn)
  }
}

/* All runs end in one state, which need not be stored again. */
inline forget() {
  for (a : 0 .. ATTEMPTS) {
    attempt[a].number = 0; attempt[a].previous = 0; attempt[a].base = 0; attempt[a].chain = 0; attempt[a].founders = 0;
    attempt[a].counter = 0; attempt[a].cannotBeAbandoned = 0;
    attempt[a].isRestore = 0; attempt[a].seedOn = 0; attempt[a].runsOn = 0; attempt[a].entryOn = 0; attempt[a].wipedOn = 0
  }
  EACH_HOST(h) { onHost[h] = 0 }
  onConsole[0] = 0; onConsole[1] = 0; attempts = 0; commands = 0; wipes = 0; lateWrite = 0;
  committed = 0; discarded = 0; advised = 0; console = 0
}

inline wipe(host) {
  wipes++;
  printf("wipe: host %d\n", host);
  onHost[host] = NONE;
  stopNodes(BIT(host));
  for (a : 0 .. attempts) {
    attempt[a].entryOn = attempt[a].entryOn & ~BIT(host);
    attempt[a].wipedOn = attempt[a].wipedOn | (BIT(host) & attempt[a].founders)
  }
}

/* Consoles and hosts are interchangeable at first. */
inline chooseConsoleAndHosts() {
  if
  :: commands == 0 -> if :: reached = 1 :: reached = 3 :: reached = ALL fi
  :: commands > 0 && commands < COMMANDS -> select (reached : 1 .. ALL); select (console : 0 .. 1)
  :: commands > 0 ->
     isCalm = true;
     reached = ALL;
     if
     :: console = 0
     :: console = 1
     :: d_step { onConsole[0] = COMMITTED; EACH_ATTEMPT(a) { attempt[a].seedOn = attempt[a].seedOn & 2 } skip }
     fi;
     printf("calm: all hosts are back, and console %d follows the advice\n", console)
  fi;
  commands++
}

inline chooseAction() {
  if
  :: isCalm ->
     d_step {
       isDone = !IS_OPEN(MINE) && SERVES(WANTED(MINE));
       adviceEnds = isDone || advised < 3;
       assert(adviceEnds);
       advised++;
       action = (isDone -> 0 : (CAN_CONTINUE -> CONTINUE : RECOVER))
     }
  :: !isCalm -> action = RECOVER
  :: !isCalm && IS_OPEN(MINE) -> action = ABANDON
  :: !isCalm && CAN_CONTINUE -> action = CONTINUE
  :: !isCalm && RESTORES && !IS_OPEN(MINE) && IS_MAJORITY(reached, WANTED(MINE)) -> action = RESTORE
  fi
}

active proctype operators() {
  d_step { attempt[0].number = 1; attempt[0].founders = ALL; attempt[0].runsOn = ALL }
end:
  do
  :: atomic { !isDone ->
       chooseConsoleAndHosts();
       do
       :: d_step { follow(); skip }
          chooseAction();
          d_step { WHEN(action == RECOVER, admitRecovery()) }
          WHEN(action == RECOVER || action == RESTORE, begin());
          if
          :: action == ABANDON -> abandon()
          :: action != ABANDON && action != 0 -> finish()
          :: else
          fi;
          WHEN(!isCalm || isDone, break)
       od;
       skip;
       d_step { WHEN(isDone, forget()); console = 0; reached = 0; action = 0; targets = 0; some = 0; own = 0; begun = 0; isDead = false }
     }
  :: d_step { lateWrite -> deliverLateWrite() }
  :: atomic { wipes < WIPES && commands > 0 -> select (some : 0 .. 2); skip; d_step { wipe(some); some = 0 } }
  od
}
