/** How long the agent waits without progress, in milliseconds. `still-working.ts` stretches waits for a known process. */
export const agentTimeoutsMs = {
  /** For a disk's measurement in a sample. After the timeout, the sample omits it. */
  diskInSample: 300,
  /** For a node's or service manager's part of a sample, or a request that is repeated anyway. Never extended. */
  answerInSample: 700,
  /** For a process to answer or to obey a signal. */
  answer: 5000,
  /** For a disk that may well hang. */
  disk: 10_000,
  /** For a stop. It is longer than the time from SIGTERM to SIGKILL, under the supervisor and under systemd. */
  stop: 15_000,
  /** For a node to answer after its start. A node that is still busy is reported as starting, and the engine waits. */
  start: 20_000,
};
