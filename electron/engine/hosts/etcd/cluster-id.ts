import { createHash } from 'node:crypto';

/** The id in the headers of a Synod cluster's responses, as its nodes derive it. */
export const etcdClusterIdOf = (clusterId: string) =>
  String(createHash('sha256').update(`cluster ${clusterId}`).digest().readBigUInt64BE(0) || 1n);
