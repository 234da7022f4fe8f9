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

it.each([{}, { leaseReads: null }, { leaseReads: { driftRatio: 0.1 } }])(
  'loads a configuration with %j, and writes it as earlier releases did, without lease reads',
  (named) => {
    const text = JSON.stringify(nodeConfigSchema.parse({ ...config, ...named }));
    expect(text).toContain('"snapshotRule":null,"leaseReads":null');
  },
);
