/*
 * Synod's Multi-Paxos, for the SPIN model checker. The actions are named after the functions of cluster-node/paxos, and
 * the rules after those of rules.ts. paxos-searches.ts defines the bounds, and docs/internals/development.md lists what is
 * left out.
 *
 * There are no message queues. An acceptor may receive any proposal of any leader at any time, or never, which covers
 * loss, delay, duplication and reordering. Three reductions keep the search small:
 *
 * - Phase 1 is one step, and leaders arise in the order of their ballots. Between two promises for a ballot, the first
 *   acceptor takes part only in higher ballots, and those steps can be moved after the second promise.
 * - A leader fixes all its proposals when it is elected. A proposal that nobody accepts has no effect.
 * - A leader knows of every acknowledgement at once. It is never forced to act on one.
 */

#define ACCEPTORS 3
#define EACH(a) for (a : 0 .. ACCEPTORS - 1)

/* A value is its kind and the ballot under which it was first proposed. */
mtype = { NO_OP, WRITE, BARRIER, STOP };
#define VALUE(kind, ballot) ((kind) * 8 + (ballot))
#define KIND(value) ((value) / 8)
#define AUTHOR(value) ((value) % 8)
#define IS_CHANGE(value) (KIND(value) == WRITE || KIND(value) == STOP)

/* Configuration 1 has all three acceptors. Its stop entry removes acceptor 2. Sets of acceptors are bit masks. */
#define HAS(set, a) (((set) >> (a)) & 1)
#define VOTERS(config) (config == 1 -> 7 : 3)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))

/* The rules. OFF_name is 1 in the search for a counterexample without that rule. */
#define phase2(config, set) (SIZE((set) & VOTERS(config)) >= 2)
#define phase1(config, set) (SIZE((set) & VOTERS(config)) >= (OFF_quorums -> 1 : 2))
#define isSuccessor(inForce) (OFF_isSuccessor || inForce == 1)
#define isLast(isStop) (!OFF_isLast && (isStop))
#define mayAccept(promised, ballot) (OFF_mayAccept || ballot >= promised)
#define binding(known, reported) (reported > 0 && (known == 0 || (OFF_binding -> reported < known : reported > known)))
#define mustLearnFirst(reported, here) (!OFF_mustLearnFirst && reported > here)
#define mayHide(lost, intact) (!OFF_mayHide && intact < lost)
#define countsAsAccepted(accepted, ballot) (OFF_countsAsAccepted -> accepted > 0 : accepted == ballot)
#define mayAcknowledge(promised, ballot) (OFF_mayAcknowledge -> promised >= ballot : promised == ballot)
#define mustKeepLearned(known, learned) (OFF_mustKeepLearned -> known == 0 : known < learned)
#define noticeProves(notice, accepted) (OFF_noticeProves -> accepted > 0 : accepted == notice)
#define barrierBallot(value, accepted) (OFF_barrierBallot -> accepted : AUTHOR(value))
#define isLeftover(accepted, barrier) (!OFF_isLeftover && accepted < barrier)
#define mayProposeNew(decided, barrierSlot) (OFF_mayProposeNew || decided >= barrierSlot)

typedef Acceptor {
  byte promised;
  byte ballot[SLOTS + 1];  /* 0: nothing is accepted */
  byte value[SLOTS + 1];
  byte lost[SLOTS + 1];    /* an upper bound on the ballot of an entry that the disk lost */
  byte decidedUpTo
}

typedef Leadership {
  byte config;
  byte value[SLOTS + 1];   /* 0: it proposes nothing there */
  byte recoveredUpTo;      /* includes its barrier */
  byte decidedUpTo;
  byte durableUpTo[ACCEPTORS]
}

Acceptor acceptor[ACCEPTORS];
Leadership leader[BALLOTS + 1];
byte elected;              /* the highest ballot that has had a leader */
byte faults, crashes;

/* What the properties observe: the first value that was decided in each slot. */
byte chosen[SLOTS + 1];
byte chosenUpTo;
byte serving;              /* the highest ballot with a decided change, or whose leader has decided its barrier */

/* Scratch variables of one step, which are not part of the state. */
hidden byte a, s, t, set, config, barrier, upTo, here, hiding, latest, ok, isStopped;
hidden int weight;
hidden byte boundBallot[SLOTS + 1], boundValue[SLOTS + 1];

/* The properties. A failed assertion names its property. */
hidden byte oneValueIsChosen, stopEntryEndsConfiguration, stopEntryTakesEffectOnce, leftoversStayOut;

inline configAfter(last) {
  config = 1;
  for (t : 1 .. last) {
    if
    :: KIND(chosen[t]) == STOP && isSuccessor(config) -> config++
    :: else
    fi
  }
}

/* Learner.#decide, at any node. */
inline decide(slot, decided) {
  oneValueIsChosen = slot > chosenUpTo || chosen[slot] == decided;
  assert(oneValueIsChosen);
  if
  :: slot > chosenUpTo ->
     chosen[slot] = decided;
     chosenUpTo = slot;
     configAfter(slot);
     stopEntryTakesEffectOnce = config <= 2;
     assert(stopEntryTakesEffectOnce);
     /* Leaders of 0.5.0 do not guarantee this. */
     leftoversStayOut = MIXED || !IS_CHANGE(decided) || AUTHOR(decided) >= serving;
     assert(leftoversStayOut);
     serving = (!MIXED && IS_CHANGE(decided) -> AUTHOR(decided) : serving)
  :: else
  fi
}

/* Leadership.count */
inline count(b) {
  do
  :: s = leader[b].decidedUpTo + 1;
     set = 0;
     EACH(a) { set = set | ((leader[b].durableUpTo[a] >= s) << a) }
     if
     :: s <= SLOTS && leader[b].value[s] != 0 && phase2(leader[b].config, set) ->
        configAfter(s - 1);
        stopEntryEndsConfiguration = config == leader[b].config;
        assert(stopEntryEndsConfiguration);
        printf("count: ballot %d decides slot %d\n", b, s);
        decide(s, leader[b].value[s]);
        serving = (leader[b].value[s] == VALUE(BARRIER, b) && b > serving && !MIXED -> b : serving);
        leader[b].decidedUpTo = s
     :: else -> break
     fi
  od
}

/* Acceptor.settle and Acceptor.acknowledge: one cumulative count, in which decided slots count as accepted. */
inline acknowledge(me, b) {
  if
  :: mayAcknowledge(acceptor[me].promised, b) || OFF_mayAccept ->
     /* Without LEARNING, an acceptor is taken to have learned what the leader knew when it was elected. */
     upTo = (LEARNING -> acceptor[me].decidedUpTo : 0);
     do
     :: upTo < SLOTS && !LEARNING && leader[b].value[upTo + 1] == 0 && upTo < leader[b].decidedUpTo -> upTo++
     :: upTo < SLOTS && countsAsAccepted(acceptor[me].ballot[upTo + 1], b) -> upTo++
     :: else -> break
     od;
     if
     :: upTo > leader[b].durableUpTo[me] -> leader[b].durableUpTo[me] = upTo; count(b)
     :: else
     fi
  :: else
  fi
}

/* Leadership.flush: whether the leader has sent its proposal for this slot. */
#define isProposed(b, slot) (leader[b].value[slot] != 0 && \
  (slot <= leader[b].recoveredUpTo || mayProposeNew(leader[b].decidedUpTo, leader[b].recoveredUpTo)))

/* Acceptor.onAccept */
inline onAccept(me, b, slot) {
  if
  :: isProposed(b, slot) && mayAccept(acceptor[me].promised, b) &&
     (GAPS || leader[b].value[slot - 1] == 0 || acceptor[me].ballot[slot - 1] == b) ->
     printf("onAccept: acceptor %d, ballot %d, slot %d, %e of ballot %d\n", me, b, slot,
       KIND(leader[b].value[slot]), AUTHOR(leader[b].value[slot]));
     acceptor[me].promised = (b > acceptor[me].promised -> b : acceptor[me].promised);
     if
     :: slot > acceptor[me].decidedUpTo ->
        acceptor[me].ballot[slot] = b;
        acceptor[me].value[slot] = leader[b].value[slot];
        acceptor[me].lost[slot] = 0
     :: else
     fi;
     acknowledge(me, b)
  :: else
  fi
}

/* Learner.onNotice and Learner.advance */
inline onNotice(me, b) {
  s = acceptor[me].decidedUpTo + 1;
  if
  :: s <= leader[b].decidedUpTo && noticeProves(b, acceptor[me].ballot[s]) ->
     printf("onNotice: acceptor %d, ballot %d, slot %d\n", me, b, s);
     decide(s, acceptor[me].value[s]);
     acceptor[me].decidedUpTo = s;
     acceptor[me].lost[s] = 0
  :: else
  fi
}

/* Learner.learn and Acceptor.keepChosen */
inline learn(me, peer) {
  s = acceptor[me].decidedUpTo + 1;
  if
  :: s <= acceptor[peer].decidedUpTo ->
     printf("learn: acceptor %d from %d, slot %d\n", me, peer, s);
     if
     :: mustKeepLearned(acceptor[me].ballot[s], acceptor[peer].ballot[s]) ->
        acceptor[me].ballot[s] = acceptor[peer].ballot[s];
        acceptor[me].value[s] = acceptor[peer].value[s];
        acceptor[me].promised = (acceptor[me].ballot[s] > acceptor[me].promised -> acceptor[me].ballot[s] : acceptor[me].promised)
     :: else
     fi;
     decide(s, acceptor[me].value[s]);
     acceptor[me].decidedUpTo = s;
     acceptor[me].lost[s] = 0
  :: else
  fi
}

/* Acceptor.onPrepare and Candidacy.onPromise, for the acceptors in `quorum`. Reports omit decided slots. */
inline onPromise(quorum) {
  for (s : 1 .. SLOTS) {
    boundBallot[s] = 0;
    boundValue[s] = 0;
    EACH(a) {
      if
      :: HAS(quorum, a) && s > acceptor[a].decidedUpTo && binding(boundBallot[s], acceptor[a].ballot[s]) ->
         boundBallot[s] = acceptor[a].ballot[s];
         boundValue[s] = acceptor[a].value[s]
      :: else
      fi
    }
  }
}

/* Candidacy.aheadOfUs */
inline aheadOfUs(quorum, decided) {
  EACH(a) { ok = ok && !(HAS(quorum, a) && mustLearnFirst(acceptor[a].decidedUpTo, decided)) }
}

/* Candidacy.hiddenSlot, for one slot */
inline hiddenSlot(quorum, slot) {
  hiding = 7 & ~quorum;
  EACH(a) { hiding = hiding | ((HAS(quorum, a) && mayHide(acceptor[a].lost[slot], boundBallot[slot])) << a) }
  ok = ok && !((hiding & quorum) != 0 && phase2(config, hiding))
}

/*
 * Candidacy.proposals, into boundValue. It sets `upTo` to the last recovered slot. The latest decided barrier is part of
 * the replicated state, so a candidate knows it after a restart or a snapshot too.
 */
inline proposals(quorum, decided, isCurrent) {
  barrier = 0;
  upTo = decided;
  for (s : 1 .. SLOTS) {
    if
    :: s <= decided && KIND(chosen[s]) == BARRIER && !OFF_barrierSurvivesRestart && AUTHOR(chosen[s]) > barrier -> barrier = AUTHOR(chosen[s])
    :: s > decided && boundBallot[s] > 0 -> upTo = s
    :: else
    fi
  }
  isStopped = false;
  for (s : decided + 1 .. SLOTS) {
    if
    :: isStopped -> boundValue[s] = 0
    :: else ->
       hiddenSlot(quorum, s);
       if
       :: s <= upTo && (boundBallot[s] == 0 || (isCurrent && isLeftover(boundBallot[s], barrier))) -> boundValue[s] = VALUE(NO_OP, 0)
       :: else
       fi;
       if
       :: KIND(boundValue[s]) == BARRIER && barrierBallot(boundValue[s], boundBallot[s]) > barrier ->
          barrier = barrierBallot(boundValue[s], boundBallot[s])
       :: isLast(KIND(boundValue[s]) == STOP && isSuccessor(config)) -> isStopped = true; upTo = s
       :: else
       fi
    fi
  }
}

/* Without OVERLAP, a leader's messages are lost once its successor is elected. Forgetting its state merges equal states. */
inline retire() {
  if
  :: !OVERLAP ->
     leader[elected].config = 0;
     leader[elected].recoveredUpTo = 0;
     leader[elected].decidedUpTo = 0;
     for (s : 1 .. SLOTS) { leader[elected].value[s] = 0 }
     EACH(a) { leader[elected].durableUpTo[a] = 0; acceptor[a].promised = 0 }
  :: else
  fi
}

/*
 * Proposer.#campaign and Proposer.#tryToLead. The candidate has decided the slots up to `decided`, and the acceptors in
 * `quorum` promise. As leader, it proposes a stop entry in `stopSlot` if that slot is free, and writes in the other slots.
 */
inline tryToLead(quorum, decided, stopSlot, isCurrent) {
  latest = elected + 1;
  configAfter(decided);
  ok = phase1(config, quorum) && (quorum & ~VOTERS(config)) == 0;
  onPromise(quorum);
  aheadOfUs(quorum, decided);
  proposals(quorum, decided, isCurrent);
  if
  :: ok ->
     printf("tryToLead: ballot %d, promises %d%d%d, decided up to %d, recovered up to %d\n", latest,
       HAS(quorum, 0), HAS(quorum, 1), HAS(quorum, 2), decided, upTo);
     retire();
     elected = latest;
     EACH(a) { acceptor[a].promised = (HAS(quorum, a) && OVERLAP -> latest : acceptor[a].promised) }
     leader[latest].config = config;
     leader[latest].decidedUpTo = decided;
     leader[latest].recoveredUpTo = upTo;
     for (s : decided + 1 .. SLOTS) {
       if
       :: s <= upTo -> leader[latest].value[s] = boundValue[s]
       :: s > upTo && isStopped
       :: s == upTo + 1 && !isStopped && isCurrent && !OFF_needsBarrier ->
          leader[latest].value[s] = VALUE(BARRIER, latest);
          leader[latest].recoveredUpTo = s
       :: else ->
          if
          :: s == stopSlot && config == 1 -> leader[latest].value[s] = VALUE(STOP, latest); isStopped = isLast(true)
          :: else -> leader[latest].value[s] = VALUE(WRITE, latest)
          fi
       fi
     }
  :: else
  fi
}

/* The disk loses an undecided entry. The node restarts, and knows the entry's ballot or only an upper bound. */
inline loseEntry(me, slot, isBallotKnown) {
  if
  :: slot > acceptor[me].decidedUpTo && acceptor[me].ballot[slot] > 0 ->
     printf("loseEntry: acceptor %d, slot %d\n", me, slot);
     acceptor[me].lost[slot] = (isBallotKnown -> acceptor[me].ballot[slot] : elected);
     acceptor[me].ballot[slot] = 0;
     acceptor[me].value[slot] = 0;
     faults++
  :: else
  fi
}

/* A restart loses the decided slot, which no message waits for. Promises are on disk before they are sent. */
inline restart(me) {
  printf("restart: acceptor %d\n", me);
  acceptor[me].decidedUpTo = 0;
  acceptor[me].promised = (OFF_waitsForDisk -> 0 : acceptor[me].promised);
  crashes++
}

#define SWAP(left, right) t = left; left = right; right = t

/* Interchangeable acceptors are kept in one order, so that the search visits only one of their permutations. */
inline order(left, right) {
  weight = acceptor[left].promised - acceptor[right].promised;
  for (s : 1 .. SLOTS) { weight = weight * 16 + acceptor[left].ballot[s] - acceptor[right].ballot[s] }
  if
  :: weight * 8 + acceptor[left].decidedUpTo - acceptor[right].decidedUpTo < 0 && (right < 2 || !STOPS) ->
     printf("order: acceptors %d and %d exchange their numbers\n", left, right);
     SWAP(acceptor[left].promised, acceptor[right].promised);
     SWAP(acceptor[left].decidedUpTo, acceptor[right].decidedUpTo);
     for (s : 1 .. SLOTS) {
       SWAP(acceptor[left].ballot[s], acceptor[right].ballot[s]);
       SWAP(acceptor[left].value[s], acceptor[right].value[s]);
       SWAP(acceptor[left].lost[s], acceptor[right].lost[s])
     }
     for (s : 1 .. BALLOTS) { SWAP(leader[s].durableUpTo[left], leader[s].durableUpTo[right]) }
  :: else
  fi
}

/* Nothing may jump into or out of a d_step, as the end of a loop would. */
#define STEP(action) skip; d_step { action; skip }

active proctype cluster() {
  byte w, x, y, z;
end:
  do
  :: atomic {
       if
       :: elected < BALLOTS ->
          select(w : 3 - 2 * OFF_quorums .. 6 + (FAULTS > 0));
          select(x : 0 .. chosenUpTo);
          select(y : 0 .. STOPS * SLOTS);
          select(z : 1 - MIXED .. 1);
          STEP(tryToLead(w, x, y, z))
       :: elected > 0 ->
          select(w : 0 .. ACCEPTORS - 1);
          x = (OVERLAP -> 1 : elected);
          select(x : x .. elected);
          if
          :: select(y : 1 .. SLOTS); STEP(onAccept(w, x, y))
          :: LEARNING -> STEP(onNotice(w, x))
          :: LEARNING -> STEP(acknowledge(w, x))
          fi
       :: LEARNING ->
          select(w : 0 .. ACCEPTORS - 1);
          select(x : 0 .. ACCEPTORS - 1);
          STEP(learn(w, x))
       :: faults < FAULTS ->
          select(w : 0 .. ACCEPTORS - 1);
          select(x : 1 .. SLOTS);
          select(y : 0 .. 1);
          STEP(loseEntry(w, x, y))
       :: crashes < CRASHES ->
          select(w : 0 .. ACCEPTORS - 1);
          STEP(restart(w))
       fi;
       STEP(order(0, 1); order(1, 2); order(0, 1); w = 0; x = 0; y = 0; z = 0)
     }
  od
}
