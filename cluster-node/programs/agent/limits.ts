/** How long the agent waits without progress, in milliseconds. `still-working.ts` stretches waits for a known process. */
export const agentTimeoutsMs = {
  /** For a disk's figure in a sample, which goes without it then. */
  diskInSample: 300,
  /** For a node's or its keeper's part of a sample, or an answer that is asked for again anyway. Never stretched. */
  answerInSample: 700,
  /** For a process to answer or to obey a signal. */
  answer: 5000,
  /** For a disk that may well hang. */
  disk: 10_000,
  /** For a stop. It is longer than the time from SIGTERM to SIGKILL, under the supervisor and under systemd. */
  stop: 15_000,
  /** For a node to answer after its start. One that still works is then reported as starting, and the engine waits. */
  start: 20_000,
};
