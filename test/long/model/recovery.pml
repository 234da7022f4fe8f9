/*
 * What a recovery keeps, for the SPIN model checker. recovery-searches.ts defines the bounds, and
 * docs/internals/development.md lists what is left out.
 *
 * Generation 1 runs Paxos with barriers. Each recovery then begins a generation, and may be interrupted before that
 * generation serves. These reductions keep the search small:
 *
 * - A run reads any subset of the disks and of the consoles' files. That covers lost nodes, returning nodes, set-aside
 *   data and other consoles.
 * - A generation takes all its steps before the next recovery. A run fences the disks that it reads, so the steps of
 *   nodes that return and go on serving can be moved before it.
 * - A later generation has one leader, and only one of its disks is ever read.
 * - Slots are counted from the end of their generation's seed. Slot 0 stands for a seed without an origin.
 */

#define GENERATIONS (INTERRUPTIONS + 1)
#define EACH_NODE(n) for (n : 0 .. NODES - 1)
#define EACH_SLOT(s) for (s : 1 .. SLOTS)
#define HAS(set, i) (((set) >> (i)) & 1)
#define IS_QUORUM(set) (2 * (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4)) > NODES)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define WHEN(condition, action) if :: condition -> action :: else fi

/* A value is its kind and the ballot under which it was first proposed. */
#define NO_OP 1
#define WRITE 2
#define BARRIER 3
#define VALUE(kind, ballot) ((kind) * 10 + (ballot))
#define KIND(value) ((value) / 10)
#define AUTHOR(value) ((value) % 10)
/* Takes the place of the ballot of a value that is known as chosen. */
#define CHOSEN 9

/* The disks of generation 1 come first. The recovery that begins generation g adds three sources. */
#define DISK(g) (NODES + 3 * ((g) - 2))
#define SEED(g) (DISK(g) + 1)
#define COPY(g) (DISK(g) + 2)
#define SOURCES DISK(GENERATIONS + 1)
#define AT(g, s) ((g) * (SLOTS + 1) + (s))
#define PLACES AT(GENERATIONS + 1, 0)

typedef Log {
  byte generation;
  byte hasSeed;
  byte knownUpTo;
  byte value[SLOTS + 1];   /* 0: none, or damaged */
  byte ballot[SLOTS + 1]   /* of a damaged record: an upper bound, or 0 if that is unknown */
}

/* The generation and ballots of COPY(g) are also the origin of g's seed. Its values are what that seed really holds. */
Log source[SOURCES];
byte current = 1;
byte seedSlot[GENERATIONS + 1];
byte hasOrigin[GENERATIONS + 1];
byte isMarkedServed[GENERATIONS + 1];
byte faults;
short reads;               /* the sources of the run in progress */

typedef Leadership {
  byte value[SLOTS + 1];
  byte barrierSlot;
  byte acceptedUpTo[NODES]
}
Leadership leader[BALLOTS + 1];
byte promised[NODES] = 1;
byte elected, quorum;
bool isStopped;

/* What only the properties observe. A write counts as acknowledged as soon as it is chosen. */
byte chosen[PLACES];
byte chosenUnder[SLOTS + 1];
byte chosenUpTo;           /* in the current generation */
byte lastServed = 1;
bool isClean = true;       /* one console, no damage, and no later generation has a value of its own */

/* Scratch variables of one step, which are not part of the state. */
hidden byte n, s, g, i, k, best, found, barrier, lost, ok, votes, floor, choice, needsFlag, hasAllFiles;
hidden byte hasData[GENERATIONS + 1], hasSeed[GENERATIONS + 1], knownUpTo[GENERATIONS + 1];
hidden byte hasValue[GENERATIONS + 1], length[GENERATIONS + 1], drops[GENERATIONS + 1];
hidden byte barrierBefore[PLACES], mergedBallot[PLACES], mergedValue[PLACES];
hidden byte isOwed[PLACES], result[PLACES];
typedef Ballots { byte at[PLACES] }
hidden Ballots needed, held;
hidden int weight, lastWeight;

/* The properties. A failed assertion names its property. */
hidden byte oneValueIsChosen, acknowledgedWritesAreKept, noNeedlessFlag;

/* Phase 1 of the next ballot in generation 1. The first leader needs no barrier, because nothing precedes it. */
inline elect() {
  elected++;
  barrier = 0;
  k = 0;
  EACH_SLOT(s) {
    best = 0;
    found = 0;
    EACH_NODE(n) {
      WHEN(HAS(quorum, n) && source[n].ballot[s] > best, best = source[n].ballot[s]; found = source[n].value[s])
    }
    WHEN(best > 0, k = s);
    leader[elected].value[s] = (best == 0 || best < barrier -> VALUE(NO_OP, 0) : found);
    WHEN(KIND(leader[elected].value[s]) == BARRIER, barrier = MAX(barrier, AUTHOR(found)))
  }
  leader[elected].barrierSlot = (elected == 1 -> 0 : k + 1);
  for (s : k + 1 .. SLOTS) {
    leader[elected].value[s] = VALUE((s == leader[elected].barrierSlot -> BARRIER : WRITE), elected)
  }
  EACH_NODE(n) { WHEN(HAS(quorum, n), promised[n] = elected) }
  printf("elect: ballot %d, by the nodes in mask %d\n", elected, quorum);
  quorum = 0
}

#define NEXT(a, b) (leader[b].acceptedUpTo[a] + 1)
#define MAY_ACCEPT(a, b) (b <= elected && promised[a] <= b && NEXT(a, b) <= SLOTS && \
  (NEXT(a, b) <= leader[b].barrierSlot || chosenUpTo >= leader[b].barrierSlot))

inline accept(a, b) {
  s = NEXT(a, b);
  leader[b].acceptedUpTo[a] = s;
  promised[a] = b;
  WHEN(s > source[a].knownUpTo, source[a].value[s] = leader[b].value[s]; source[a].ballot[s] = b);
  printf("accept: node %d, slot %d, ballot %d, value %d\n", a, s, b, leader[b].value[s]);
  votes = 0;
  EACH_NODE(n) { WHEN(leader[b].acceptedUpTo[n] >= s, votes = votes | (1 << n)) }
  if
  :: IS_QUORUM(votes) ->
     oneValueIsChosen = s > chosenUpTo || chosen[AT(1, s)] == leader[b].value[s];
     assert(oneValueIsChosen);
     WHEN(s > chosenUpTo, chosenUpTo = s; chosen[AT(1, s)] = leader[b].value[s]; chosenUnder[s] = b)
  :: else
  fi
}

inline learn(a) {
  s = source[a].knownUpTo + 1;
  source[a].knownUpTo = s;
  source[a].value[s] = chosen[AT(current, s)];
  source[a].ballot[s] = CHOSEN;
  printf("learn: source %d, slot %d\n", a, s)
}

/* Ends generation 1. Its nodes are interchangeable, so only one order of their disks goes on. */
inline stop() {
  ok = true;
  lastWeight = 0;
  EACH_NODE(n) {
    weight = 0;
    EACH_SLOT(s) { weight = weight * 10 + source[n].ballot[s] }
    ok = ok && weight >= lastWeight;
    lastWeight = weight
  }
  if
  :: ok ->
     for (k : 1 .. BALLOTS) {
       EACH_SLOT(s) { leader[k].value[s] = 0 }
       EACH_NODE(n) { leader[k].acceptedUpTo[n] = 0; promised[n] = 0 }
       leader[k].barrierSlot = 0
     }
     EACH_SLOT(s) { WHEN(!ONLY_VOTES, chosenUnder[s] = 0) }
     elected = 0;
     isStopped = true
  :: else
  fi
}

/* The disk of the current generation accepts its next write. */
inline acceptLater() {
  s = 1;
  do
  :: s < LATER_SLOTS && source[DISK(current)].ballot[s] > 0 -> s++
  :: else -> break
  od;
  source[DISK(current)].value[s] = VALUE(WRITE, 1);
  source[DISK(current)].ballot[s] = 1;
  isClean = false;
  printf("accept: generation %d, slot %d after its seed\n", current, s)
}

inline chooseLater() {
  chosenUpTo++;
  chosen[AT(current, chosenUpTo)] = VALUE(WRITE, 1);
  lastServed = current;
  isClean = false;
  printf("choose: generation %d, slot %d after its seed\n", current, chosenUpTo)
}

/* Slot 0 is the disk's snapshot. */
inline damage(a, slot, bound) {
  faults++;
  isClean = false;
  if
  :: slot == 0 -> source[a].hasSeed = false
  :: else -> source[a].value[slot] = 0; source[a].ballot[slot] = bound
  fi;
  printf("damage: source %d, slot %d\n", a, slot)
}

#define IS_READ(i, g) (HAS(reads, i) && source[i].generation == g)

/* planSalvage, over the sources of generation g. */
inline merge() {
  hasData[g] = false;
  hasValue[g] = false;
  hasSeed[g] = seedSlot[g] == 0;
  knownUpTo[g] = 0;
  for (i : 0 .. SOURCES - 1) {
    if
    :: IS_READ(i, g) ->
       hasData[g] = hasData[g] || source[i].hasSeed;
       hasSeed[g] = hasSeed[g] || source[i].hasSeed;
       knownUpTo[g] = MAX(knownUpTo[g], source[i].knownUpTo)
    :: else
    fi
  }
  ok = hasSeed[g];
  length[g] = (ok -> seedSlot[g] : 0);
  barrier = 0;
  EACH_SLOT(s) {
    barrierBefore[AT(g, s)] = barrier;
    best = 0;
    found = 0;
    lost = 0;
    for (i : 0 .. SOURCES - 1) {
      if
      :: IS_READ(i, g) ->
         k = source[i].value[s];
         WHEN(k == 0, lost = MAX(lost, source[i].ballot[s]));
         WHEN(k > 0 && source[i].ballot[s] > best, best = source[i].ballot[s]; found = k);
         WHEN(KIND(k) == BARRIER, barrier = MAX(barrier, AUTHOR(k)))
      :: else
      fi
    }
    WHEN(best > 0, hasData[g] = true; hasValue[g] = true);
    WHEN(best < barrierBefore[AT(g, s)], best = 0);
    needed.at[AT(g, s)] = best;
    ok = ok && (s > knownUpTo[g] || (best > 0 && best >= lost));
    mergedBallot[AT(g, s)] = (ok -> best : 0);
    mergedValue[AT(g, s)] = (ok && best > 0 -> found : 0);
    WHEN(ok && best > 0, length[g] = seedSlot[g] + s)
  }
  needed.at[AT(g, 0)] = 0
}

/* Raises `ballots` to what the seed of generation `from` holds according to the origins. */
inline addOrigins(ballots, from) {
  k = from;
  do
  :: k > 1 && hasOrigin[k] ->
     i = source[COPY(k)].generation;
     EACH_SLOT(s) { ballots.at[AT(i, s)] = MAX(ballots.at[AT(i, s)], source[COPY(k)].ballot[s]) }
     k = (source[COPY(k)].hasSeed || OFF_originNeedsSeed -> i : 0)
  :: else -> break
  od;
  WHEN(k > 1 && seedSlot[k] > 0, ballots.at[AT(k, 0)] = CHOSEN)
}

#define HAS_SERVED(g) (isMarkedServed[g] || knownUpTo[g] > 0 || (OFF_onlyChosenProvesServing && hasValue[g]))
#define IS_IGNORED(g) (g < floor || (OFF_unusedSeedCounts && g > floor && !hasValue[g]))

/* Finds out which candidates drop a value, and picks one. */
inline decide() {
  floor = 1;
  for (g : 1 .. current) {
    merge();
    WHEN(hasData[g] && HAS_SERVED(g), floor = g)
  }
  for (g : 1 .. current) {
    if
    :: IS_IGNORED(g) -> EACH_SLOT(s) { needed.at[AT(g, s)] = 0 }
    :: else -> WHEN(hasSeed[g] && hasData[g], addOrigins(needed, g))
    fi
  }
  choice = floor;
  for (g : floor .. current) {
    for (i : AT(1, 0) .. PLACES - 1) { held.at[i] = 0 }
    EACH_SLOT(s) { held.at[AT(g, s)] = mergedBallot[AT(g, s)] }
    WHEN(hasSeed[g] || OFF_originNeedsSeed, addOrigins(held, g));
    drops[g] = false;
    for (i : AT(1, 0) .. AT(current, SLOTS)) {
      WHEN(needed.at[i] > held.at[i] && needed.at[i] >= barrierBefore[i], drops[g] = true)
    }
    WHEN(!IS_IGNORED(g) && (drops[g] < drops[choice] || (drops[g] == drops[choice] && length[g] > length[choice])),
      choice = g)
  }
  needsFlag = drops[choice]
}

/* 0.7.0 takes the newest data. It prefers the previous logs to an unused seed only if they are a quorum, or extend it. */
inline decideBySlotNumbers() {
  choice = current;
  do
  :: choice > 1 && length[choice] == 0 -> choice--
  :: else -> break
  od;
  needsFlag = choice < current || length[choice] == 0;
  g = current - 1;
  if
  :: g > 0 && !needsFlag && !isMarkedServed[current] && !hasValue[current] &&
     ((g == 1 && faults == 0 && IS_QUORUM(reads % (1 << NODES))) ||
      (seedSlot[g] + knownUpTo[g] >= seedSlot[current] && length[g] > seedSlot[current])) ->
     choice = g;
     needsFlag = !HAS(reads, DISK(current))
  :: else
  fi
}

/* Marks the acknowledged writes that are intact in a log. */
inline owe(log) {
  EACH_SLOT(s) {
    k = AT(source[log].generation, s);
    WHEN(KIND(chosen[k]) == WRITE && source[log].value[s] == chosen[k] &&
      (OFF_onlyVotesCount || source[log].generation > 1 || source[log].ballot[s] >= chosenUnder[s]), isOwed[k] = true)
  }
}

/* The acknowledged writes on the sources that are read, except on those from before a generation that has served. */
inline findOwedWrites() {
  for (i : 0 .. PLACES - 1) { isOwed[i] = false }
  for (n : 0 .. SOURCES - 1) {
    if
    :: HAS(reads, n) && source[n].generation >= lastServed ->
       i = n;
       do
       :: owe(i);
          if
          :: source[i].generation > 1 && source[i].hasSeed -> i = COPY(source[i].generation)
          :: else -> break
          fi
       od
    :: else
    fi
  }
}

inline check(taken, isFlagRequired) {
  for (i : 0 .. PLACES - 1) { result[i] = 0 }
  EACH_SLOT(s) { result[AT(taken, s)] = mergedValue[AT(taken, s)] }
  k = (hasSeed[taken] -> taken : 0);
  do
  :: k > 1 ->
     i = source[COPY(k)].generation;
     EACH_SLOT(s) { result[AT(i, s)] = source[COPY(k)].value[s] }
     k = (source[COPY(k)].hasSeed -> i : 0)
  :: else -> break
  od;
  acknowledgedWritesAreKept = true;
  for (i : 0 .. PLACES - 1) { WHEN(isOwed[i] && result[i] != chosen[i], acknowledgedWritesAreKept = isFlagRequired) }
  assert(acknowledgedWritesAreKept)
}

/* A run with these sources. */
inline recover() {
  hasAllFiles = true;
  for (g : 2 .. current) { hasAllFiles = hasAllFiles && HAS(reads, SEED(g)) }
  findOwedWrites();
  decide();
  WHEN(OFF_countsDroppedValues, decideBySlotNumbers());
  printf("recover: reads the sources in mask %d, takes generation %d, flag %d\n", reads, choice, needsFlag);
  check(choice, needsFlag);
  noNeedlessFlag = OFF_countsDroppedValues || !(isClean && hasAllFiles && needsFlag);
  assert(noNeedlessFlag)
}

/* A recovery by 0.7.0 stores no origin and keeps no copy. */
inline begin(withOrigin) {
  current++;
  chosenUpTo = 0;
  seedSlot[current] = length[choice];
  hasOrigin[current] = withOrigin;
  source[COPY(current)].generation = choice;
  source[COPY(current)].hasSeed = choice > 1 && hasSeed[choice];
  EACH_SLOT(s) {
    source[COPY(current)].value[s] = mergedValue[AT(choice, s)];
    source[COPY(current)].ballot[s] = mergedBallot[AT(choice, s)];
    WHEN(mergedBallot[AT(choice, s)] == CHOSEN, source[COPY(current)].knownUpTo = s)
  }
  for (i : DISK(current) .. SEED(current)) { source[i].generation = current; source[i].hasSeed = true }
  isClean = isClean && hasAllFiles && withOrigin;
  printf("begin: generation %d from slot %d; its disk, seed and copy are the sources %d to %d\n",
    current, seedSlot[current], DISK(current), COPY(current))
}

inline maybeAdd(set, condition, bits) {
  if
  :: condition -> set = set | (bits)
  :: true
  fi
}

inline maybeAddNodes(set) {
  maybeAdd(set, true, 1); maybeAdd(set, true, 2); maybeAdd(set, true, 4);
  maybeAdd(set, NODES > 3, 8); maybeAdd(set, NODES > 4, 16)
}

#define HAS_COPY(g) (hasOrigin[g] && !OFF_keepsCopy && !OFF_countsDroppedValues)

/* The seed file of generation g, and the copy of its sources that the attempt's hosts hold. */
inline maybeAddSourcesOf(g) {
  maybeAdd(reads, current >= g, 1 << DISK(g));
  maybeAdd(reads, current >= g, (1 << SEED(g)) | (HAS_COPY(g) << COPY(g)))
}

active proctype history() {
  byte target, place;
  d_step { EACH_NODE(n) { source[n].generation = 1 } skip }
  do
  :: atomic { !isStopped && elected < BALLOTS ->
       maybeAddNodes(quorum);
       d_step { WHEN(IS_QUORUM(quorum), elect()); quorum = 0 }
     }
  :: atomic { !isStopped && elected > 0 ->
       select (target : 0 .. NODES - 1);
       select (place : 1 .. elected);
       d_step { WHEN(MAY_ACCEPT(target, place), accept(target, place)); target = 0; place = 0 }
     }
  :: atomic { !isStopped && LEARNING && chosenUpTo > 0 ->
       select (target : 0 .. NODES - 1);
       d_step { WHEN(source[target].knownUpTo < chosenUpTo, learn(target)); target = 0 }
     }
  :: d_step { !isStopped -> stop() }

  :: d_step { current > 1 && LATER_SLOTS > 0 && source[DISK(current)].ballot[LATER_SLOTS] == 0 -> acceptLater() }
  :: d_step { current > 1 && chosenUpTo < LATER_SLOTS -> chooseLater() }
  :: d_step { current > 1 && source[DISK(current)].knownUpTo < chosenUpTo -> learn(DISK(current)) }
  :: d_step { current > 1 && lastServed == current -> isMarkedServed[current] = true }

  :: atomic { isStopped && faults < FAULTS ->
       select (target : 0 .. NODES + current - 2);
       target = (target < NODES -> target : DISK(target - NODES + 2));
       select (place : 0 .. SLOTS);
       if
       :: d_step { source[target].value[place] > 0 -> damage(target, place, 0) }
       :: d_step { source[target].value[place] > 0 && BALLOTS > 1 && target < NODES -> damage(target, place, BALLOTS) }
       :: d_step { place == 0 && seedSlot[source[target].generation] > 0 -> damage(target, 0, 0) }
       :: else
       fi;
       target = 0;
       place = 0
     }

  :: atomic { isStopped ->
       maybeAddNodes(reads);
       maybeAddSourcesOf(2);
#if INTERRUPTIONS > 1
       maybeAddSourcesOf(3);
#endif
       if
       :: target = true
       :: NO_ORIGINS && current < GENERATIONS
       fi;
       d_step {
         recover();
         WHEN(current < GENERATIONS && length[choice] >= MIN_SEED_SLOT, begin(target));
         reads = 0;
         target = 0
       }
     }
  od
}
