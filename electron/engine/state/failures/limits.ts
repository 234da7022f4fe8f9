/** How long the engine waits without any progress, in milliseconds. `cluster-node/shared/basics/progress-timeout.ts` counts that time. */
export const progressTimeoutsMs = {
  /** For the next sample of each host, which comes once a second. */
  nextSample: 1500,
  /** For all hosts to report their current state, also right after the engine's start. */
  reports: 5000,
  /** For an election or a hand-over, and the samples that show it. */
  election: 10_000,
  /** For the first backup to reach a destination. */
  firstBackup: 10_000,
  /** For a node to use new files, or to work after its start. */
  start: 20_000,
  /** For a new cluster or configuration to agree, which may take several elections. */
  agreement: 30_000,
  /** For a node that catches up. It may first wait for a peer to write or verify a snapshot. */
  catchUp: 60_000,
  /** For a script that reads a disk or a share that may well hang. */
  doubtfulDisk: 30_000,
  /** For a script that neither prints nor uses the CPU, as during a sync. */
  script: 60_000,
  /** For a script that first waits for another one on its host. */
  queuedScript: 120_000,
  /** The total time for cleanup on the hosts after a failure or Ctrl-C. Anything left there expires. */
  parting: 10_000,
};
