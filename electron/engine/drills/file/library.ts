/**
 * The drills that come with Synod: ordinary files, to run as they are or to copy and change. They wait for events, and
 * their limits follow from the cluster's pace. Two failovers allow for an election that has to be repeated.
 */
export const builtInDrills = [
  `name: leader-alone
about: The leader loses all its links. The others elect a new one.
think time: 30 ms
budget: 2 min
steps:
  - wait: 4 s
  - isolate: leader
    for: 60 s
  - until: new leader
  - until: writes
  - wait: 2 to 3 s
  - heal: all
  - wait: 4 s
expect:
  write gap: 2 failovers
`,
  `name: kill-storm
about: The leader is killed, then as many followers as the cluster can spare, then the leader again and again.
steps:
  - kill: leader
    for: 60 s
  - until: writes
  - heal: all
  - until: healthy
  - kill: minority
    for: 60 s
  - until: writes
  - heal: all
  - until: healthy
  - crash loop: leader
    up: 300 to 800 ms
    for: 60 s
  - until: writes
  - wait: 2 s
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: paused-leader
about: The leader is paused until a new leader has accepted writes. When it wakes, it must not answer with old values.
steps:
  - pause: leader
    for: 15 s
  - until: new leader
  - until: writes
  - wait: 2 to 3 s
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: half-dead-switch
about: The leader's links flap between lossy, dead and healthy.
steps:
  - repeat: 2
    steps:
      - lossy links: leader
        loss: 30 %
        for: 60 s
      - wait: 500 to 1000 ms
      - isolate: same
        for: 60 s
      - until: writes
      - wait: 100 to 500 ms
      - heal: all
expect:
  # Lost messages make nodes repeat calls and elections.
  write gap: 5 failovers
`,
  `name: one-way-loss
about: Nothing that the leader sends arrives. Then the next leader can send, but hears nothing.
steps:
  - mute: leader
    for: 60 s
  - until: new leader
  - until: writes
  - heal: all
  - until: healthy
  - deafen: leader
    for: 60 s
  - until: new leader
  - until: writes
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: chain
about: Each node reaches only its neighbours in a chain, with the leader at one end.
steps:
  - chain: leader
    for: 60 s
  - until: writes
  - wait: 1 to 2 s
  - until: writes
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: minority-site
about: The hosts with the leader's site label, or without labels a minority with the leader, are cut off. The others must keep working.
steps:
  - cut: leader-site
    for: 60 s
  - until: new leader
  - until: writes
  - wait: 1 to 2 s
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: full-disks
about: The disks of a quorum are full. Writes must stop, and resume by themselves when there is free space.
steps:
  - full disk: majority
    for: 60 s
  - until: no writes
  - wait: 1 to 2 s
  - heal: all
abort:
  write gap: 60 s
`,
  `name: slow-leader-disk
about: Each write to the leader's disk takes longer than clients wait. Writes must continue without that disk.
steps:
  - slow disk: leader
    delay: 2 s
    for: 60 s
  - wait: 2 to 3 s
  - until: writes
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: slow-follower
about: One follower has slow links, a slow disk and little CPU. The others must not wait for it.
steps:
  - slow links: follower
    delay: 80 ms
    jitter: 20 ms
    for: 60 s
  - slow disk: same
    # Longer than clients wait, so no write succeeds if the others wait for this disk.
    delay: 2 s
    for: 60 s
  - starved cpu: same
    cpu: 30 %
    for: 60 s
  - wait: 1 to 2 s
  - until: writes
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: power-cut
about: All nodes die at once, with writes that have not reached their disks. No acknowledged write may be missing.
steps:
  - wait: 1 s
  # What waits for a stalled disk dies with the process, as a cache does without power.
  - stalled disk: all
    for: 60 s
  - wait: 1 to 2 s
  - power cut: all
    for: 60 s
  - wait: 500 ms
  - heal: all
abort:
  write gap: 60 s
`,
  `name: replace-in-partition
about: A follower is cut off, and is replaced by a new node on its host. This deletes its copy of the data.
steps:
  - isolate: follower
    for: 5 min
  - until: writes
  - wait: 1 to 2 s
  - replace: same
  - until: writes
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: paused-lock-holder
about: A client that holds a lock is paused past its lease. When it wakes, its write must be refused.
steps:
  - pause client: lock holder
    for: 2 min
  - until: new lock holder
  - heal: all
expect:
  write gap: 2 failovers
`,
  `name: maintenance
about: Leadership is handed over and a follower restarts, as during an upgrade.
steps:
  - failover: follower
  - until: writes
  - restart: follower
  - until: writes
expect:
  write gap: 2 failovers
`,
] as const;

/** The question that each of these drills answers. */
export const drillQuestions: Readonly<Record<string, string>> = {
  'leader-alone': 'Are isolated leaders replaced?',
  'kill-storm': 'Are repeated crashes tolerated?',
  'paused-leader': 'Can frozen leaders serve stale data?',
  'half-dead-switch': 'Do flapping links stop writes?',
  'one-way-loss': 'Are one-way links tolerated?',
  chain: 'Do partial partitions block elections?',
  'minority-site': 'Is site loss tolerated?',
  'full-disks': 'Are full disks recoverable?',
  'slow-leader-disk': 'Do slow leader disks stop writes?',
  'slow-follower': 'Do slow followers delay writes?',
  'power-cut': 'Do power cuts lose writes?',
  'replace-in-partition': 'Are unreachable nodes replaceable?',
  'paused-lock-holder': 'Can former lock holders write?',
  maintenance: 'Do clients notice restarts?',
};
