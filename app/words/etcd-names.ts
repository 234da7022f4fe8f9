/** Tooltips for the terms of Paxos. */
export const paxosTermTooltips = {
  ballot: 'The number of the election that the leader won. In etcd: term.',
  slot: 'A position in the log. In etcd: index.',
  chosen: 'A majority of the voting nodes has accepted every log entry up to this one. In etcd: commit index.',
};
