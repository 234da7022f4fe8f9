import { expect, it } from 'vitest';
import { exampleMember } from '../../../programs/simulator/example-member.ts';
import { nodeConfigSchema } from './node-config.ts';

const member = exampleMember(1);
const config = {
  formatVersion: 1,
  clusterId: 'c-00000000',
  clusterName: 'test',
  nodeId: member.nodeId,
  members: [member],
  dataDir: 'data',
  adminSocket: 'admin.sock',
  tls: { ca: 'ca.pem', peerCert: 'peer.pem', peerKey: 'peer.key', client: null },
  heartbeatMs: 50,
  electionTimeoutMs: 300,
};

it.for([null, { driftRatio: 0.1 }])('a stored configuration with leaseReads %j loads without it', (leaseReads) => {
  expect(nodeConfigSchema.parse({ ...config, leaseReads })).toEqual(nodeConfigSchema.parse(config));
});
