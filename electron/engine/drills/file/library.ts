/** Drills that are shipped: ordinary files, to run as they are or to copy and change. */
export const shippedDrills = [
  `name: leader-alone
about: The leader loses all its links. The others choose a new one.
steps:
  - wait: 2 s
  - isolate: leader
    for: 10 s
  - wait: 6 s
  - heal: all
  - wait: 2 s
expect:
  write gap: 5 s
  leader changes: 3
`,
  `name: kill-storm
about: One node after the other is killed, the leader twice.
steps:
  - wait: 1 to 2 s
  - kill: leader
  - wait: 1 to 3 s
  - kill: follower
  - wait: 1 to 3 s
  - kill: leader
  - wait: 1 to 3 s
  - kill: any
  - wait: 2 s
expect:
  write gap: 8 s
`,
  `name: one-way
about: Nothing that the leader sends arrives, though it hears the others.
steps:
  - wait: 2 s
  - mute: leader
    for: 10 s
  - wait: 6 s
  - heal: all
  - wait: 2 s
expect:
  write gap: 5 s
`,
  `name: minority-site
about: The leader is left with the smaller part of the cluster.
steps:
  - wait: 2 s
  - cut: leader in the minority
    for: 10 s
  - wait: 6 s
  - heal: all
  - wait: 2 s
expect:
  write gap: 5 s
`,
  `name: half-dead-switch
about: Links to one node come and go, as with a failing switch.
steps:
  - isolate: follower
    for: 2 to 4 s
  - wait: 3 to 5 s
  - mute: any
    for: 2 to 4 s
  - wait: 3 to 5 s
  - isolate: any
    for: 2 to 4 s
  - wait: 3 to 5 s
  - heal: all
expect:
  write gap: 8 s
`,
  `name: failover
about: Leadership is handed over and back, which clients should hardly notice.
steps:
  - wait: 2 s
  - failover: follower
  - wait: 2 s
  - failover: follower
  - wait: 2 s
expect:
  write gap: 2 s
  errors: 5 %
  leader changes: 2
`,
  `name: rolling-restart
about: Each role is restarted in turn, as in maintenance.
steps:
  - wait: 1 s
  - restart: follower
  - until: writes
  - restart: leader
  - until: writes
  - wait: 1 s
expect:
  write gap: 5 s
`,
] as const;
