/** The numbers by which etcd's clients know a cluster, a member and a term, and the response headers that carry them. */
import { createHash } from 'node:crypto';
import type { ResponseHeader } from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';

/** A stable unsigned 64-bit id, never 0. */
function etcdClusterIdOf(clusterId: string): bigint {
  return idOf(`cluster ${clusterId}`);
}

/** A stable unsigned 64-bit id, never 0 (which means "none" in etcd's API). */
export function etcdMemberIdOf(nodeId: string): bigint {
  return idOf(`member ${nodeId}`);
}

function idOf(name: string): bigint {
  return createHash('sha256').update(name).digest().readBigUInt64BE(0) || 1n;
}

const TERMS_PER_GENERATION = 10n ** 12n;

/**
 * etcd's raft term: the leader's ballot, or 0 without one. Ballots begin again in each generation, but the term must not
 * fall: Patroni refuses a member that reports a lower term than it has seen in that cluster.
 */
export function etcdRaftTermOf({ leaderBallot, generation }: { leaderBallot: number; generation: number }): bigint {
  return leaderBallot === 0 ? 0n : BigInt(generation - 1) * TERMS_PER_GENERATION + BigInt(leaderBallot);
}

/** Fills in the fields of a response's header that the state machine does not know. */
export class EtcdResponseHeaders {
  readonly #backend: ClientApiBackend;
  readonly #clusterId: bigint;
  readonly #memberId: bigint;
  /** Computing with bigints allocates, so the term is kept until the ballot changes. */
  #term = { leaderBallot: 0, raftTerm: 0n };

  constructor(backend: ClientApiBackend) {
    this.#backend = backend;
    this.#clusterId = etcdClusterIdOf(backend.clusterId);
    this.#memberId = etcdMemberIdOf(backend.self.nodeId);
  }

  get memberId(): bigint {
    return this.#memberId;
  }

  at(revision: bigint): ResponseHeader {
    const { leaderBallot, generation } = this.#backend;
    if (leaderBallot !== this.#term.leaderBallot)
      this.#term = { leaderBallot, raftTerm: etcdRaftTermOf({ leaderBallot, generation }) };
    const { raftTerm } = this.#term;
    return { clusterId: this.#clusterId, memberId: this.#memberId, revision, raftTerm };
  }

  now(): ResponseHeader {
    return this.at(BigInt(this.#backend.machine.revision));
  }

  complete<T extends { header: ResponseHeader | undefined }>(response: T): T {
    return { ...response, header: this.at(response.header?.revision ?? 0n) };
  }
}
