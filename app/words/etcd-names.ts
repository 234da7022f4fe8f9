/** Tooltips for the terms of Paxos. */
export const etcdNames = {
  ballot: 'The number of the election that the leader won. In etcd: term.',
  slot: 'A position in the log. In etcd: index.',
  chosen: 'A majority has accepted every slot up to this one. In etcd: commit index.',
};
