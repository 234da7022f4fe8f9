/** Tests with signed records which of them are valid, and which prevent a console from changing a cluster. */
import { beforeAll, describe, expect, it } from 'vitest';
import { createCertificateAuthority, type KeyPair } from '../../../state/certificates/certificates.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { foundingMemberFields } from '../../../state/store/records.ts';
import {
  type ClusterRecord,
  clusterRecordDigestOf,
  type ClusterRecordOperation,
  signClusterRecord,
  verifyClusterRecord,
} from './cluster-record.ts';
import {
  areClusterRecordsInSync,
  type ClusterRecordCheckContext,
  lockedByOtherError,
  refuseForeignClusterRecords,
  type ClusterRecordOnHost,
} from './judge.ts';
import { formatZonedTime } from '../../../../shared/times.ts';

const cluster = { name: 'orders', clusterId: 'c-0000test', place: 'home' } as const;

function record(sequence: number, operation: Partial<ClusterRecordOperation> = {}): ClusterRecord {
  const addresses = { address: '192.0.2.1', peerPort: 2380, clientPort: 2379 };
  return {
    formatVersion: 3,
    sequence,
    cluster: {
      ...cluster,
      createdAtUnixMs: 1,
      runtimeVersion: '24',
      releaseVersion: '1',
      heartbeatMs: 50,
      electionTimeoutMs: 300,
      founders: [],
    },
    members: [
      {
        ...addresses,
        nodeId: 'n-0000test',
        memberSlot: 1,
        name: 'node-1',
        dataFolder: null,
        ...foundingMemberFields,
        host: {
          name: 'db1',
          address: '192.0.2.1',
          port: 22,
          user: 'ops',
          alias: null,
          via: null,
          transport: 'builtin' as const,
        },
      },
    ],
    lastOperation: {
      operationId: 'o-0000test',
      kind: 'clusterRestart',
      title: 'Restart orders',
      who: 'ops@laptop',
      consoleId: 'k-0000test',
      startedAtUnixMs: 1,
      endedAtUnixMs: 2,
      result: 'succeeded',
      outcome: null,
      ...operation,
    },
    progress: { lifecycle: 'provisioned', unfinished: [], leftOut: ['n-0000test'] },
  };
}

describe('the signed cluster description that admin consoles share through the hosts', () => {
  let authority: KeyPair;
  let other: KeyPair;
  beforeAll(async () => {
    [authority, other] = (await Promise.all(
      ['c-0000test', 'c-0000test'].map((id) => createCertificateAuthority(id, Date.now())),
    )) as [KeyPair, KeyPair];
  });

  const on = (host: string, recordText: string | null): ClusterRecordOnHost => ({
    host,
    kept: { lock: 'free', leftSeconds: 0, owner: null, recordText },
  });
  const judging = (text: string | null): ClusterRecordCheckContext => {
    const known = text === null ? null : verifyClusterRecord(text, [authority.certificate]);
    return {
      cluster,
      authorities: [authority.certificate],
      known: known && { sequence: known.record.sequence, digest: known.digest },
    };
  };
  const refusal = (seen: ClusterRecordOnHost[], at: ClusterRecordCheckContext) => {
    try {
      refuseForeignClusterRecords(seen, at);
      return null;
    } catch (error) {
      return error instanceof FailureError ? error.failure : error;
    }
  };

  it('blocks an operation if a different one has the same sequence number, unless that one was dismissed when the console took over the cluster', () => {
    const [own = '', rival = '', unseen = ''] = ['a', 'b', 'c'].map((who) =>
      signClusterRecord(record(4, { who }), authority),
    );
    const known = { sequence: 4, digest: clusterRecordDigestOf(own), rivals: [clusterRecordDigestOf(rival)] };
    const beside = (text: string) => () =>
      refuseForeignClusterRecords([on('db1', own), on('db2', text)], {
        cluster,
        known,
        authorities: [authority.certificate],
      });
    expect(beside(rival)).not.toThrow();
    expect(beside(unseen)).toThrow('Another console changed');
  });

  it('is verified in any field order, and rejected if its content was altered', () => {
    const text = signClusterRecord(record(3), authority);
    expect(verifyClusterRecord(text, [other.certificate, authority.certificate])).toEqual({
      record: record(3),
      digest: clusterRecordDigestOf(text),
      authority: certificateFingerprint(authority.certificate),
    });
    // The order of fields and spaces between them do not matter.
    const { signature, ...rest } = JSON.parse(text) as Record<string, unknown>;
    const turned = JSON.stringify({ signature, ...Object.fromEntries(Object.entries(rest).toReversed()) });
    expect(verifyClusterRecord(turned, [authority.certificate]).record).toEqual(record(3));
    const refused = (changed: string) => () => verifyClusterRecord(changed, [authority.certificate]);
    expect(refused(text.replace('192.0.2.1', '192.0.2.9'))).toThrow('its signature does not match its content');
    expect(refused(text.replace('"sequence": 3', '"sequence": 4'))).toThrow('its signature does not match its content');
    expect(refused(text.replace('"formatVersion"', '"more": 1, "formatVersion"'))).toThrow(
      'does not match its content',
    );
    expect(refused(signClusterRecord(record(3), other))).toThrow(/not by the expected CA/);
    expect(refused(JSON.stringify(record(3)))).toThrow('it is not signed');
    expect(refused('{')).toThrow('it is not a record');
  });

  it.for([
    [1, 'clusterCreate', 'succeeded', 'provisioned'],
    [2, 'clusterCreate', 'failed', 'incomplete'],
    [2, 'clusterRestore', 'inProgress', 'incomplete'],
    [3, 'clusterRestart', 'failed', 'provisioned'],
    [4, 'clusterRecover', 'failed', 'incomplete'],
  ] as const)(
    'in format %i, with a last operation %s that has the result %s, is read as a cluster that is %s',
    ([formatVersion, kind, result, lifecycle]) => {
      const { progress: _, ...rest } = record(3, { kind, result });
      const text = signClusterRecord({ ...rest, formatVersion } as ClusterRecord, authority);
      expect(verifyClusterRecord(text, [authority.certificate])).toEqual({
        authority: certificateFingerprint(authority.certificate),
        record: { ...rest, progress: { lifecycle, unfinished: [], leftOut: [] } },
        digest: clusterRecordDigestOf(text),
      });
    },
  );

  it("keeps the cluster's installation progress if it states one, even in format 1", () => {
    const text = signClusterRecord({ ...record(3), formatVersion: 1 as 3 }, authority);
    expect(verifyClusterRecord(text, [authority.certificate]).record).toEqual(record(3));
  });

  it("does not block an operation if it is older than the console's own copy, or missing", () => {
    const known = signClusterRecord(record(5), authority);
    const older = signClusterRecord(record(4, { title: 'Apply to orders' }), authority);
    expect(refusal([on('db1', older), on('db2', null), on('db3', known)], judging(known))).toBeNull();
    expect(areClusterRecordsInSync([on('db1', known), on('db2', older)], judging(known))).toBe(false);
    expect(areClusterRecordsInSync([on('db1', known), on('db2', known)], judging(known))).toBe(true);
    expect(refusal([on('db1', signClusterRecord(record(4), other))], judging(known))).toBeNull();
    const begun = signClusterRecord(record(6, { result: 'inProgress', endedAtUnixMs: null }), authority);
    expect(areClusterRecordsInSync([on('db1', begun)], judging(begun))).toBe(false);
  });

  it('blocks an operation by a console whose copy is older, or has the same sequence number but another author', () => {
    const known = signClusterRecord(record(5), authority);
    const newer = signClusterRecord(record(6, { who: 'else@where' }), authority);
    const twin = signClusterRecord(record(5, { who: 'else@where' }), authority);
    for (const text of [newer, twin])
      expect(refusal([on('db1', known), on('db2', text)], judging(known))).toMatchObject({
        kind: 'behind',
        host: 'db2',
        message: expect.stringContaining('"Restart orders" by else@where'),
        nextStep: expect.stringContaining('Run this again'),
      });
    expect(refusal([on('db1', known)], judging(null))).toMatchObject({ kind: 'behind' });
    expect(refusal([on('db1', signClusterRecord(record(9), other))], judging(known))).toMatchObject({
      kind: 'recordNotOurs',
      nextStep: expect.stringContaining('~/.synod/clusters/c-0000test.json'),
    });
    const replaced = signClusterRecord(record(6), other);
    expect(refusal([on('db1', replaced)], judging(known))).toMatchObject({
      nextStep: expect.stringContaining('\nOtherwise'),
      remedies: [{ kind: 'adoptCluster', host: 'db1', authority: certificateFingerprint(other.certificate) }],
    });
  });

  it("cannot be changed under another console's lock, and the error names the holder, the start, the remaining time and the next step", () => {
    const owner = { who: 'ops@laptop', consoleId: 'k-1', operationId: 'o-1', title: 'Apply to orders', sinceUnixMs: 0 };
    const kept = { lock: 'held', leftSeconds: 42, owner, recordText: null } as const;
    expect(lockedByOtherError({ host: 'db1', kept }, cluster).failure).toMatchObject({
      kind: 'lockedByOther',
      host: 'db1',
      message: `orders is being worked on by ops@laptop (console k-1): "Apply to orders", o-1, since ${formatZonedTime(0)} according to that console's clock. The lock on db1 expires in 42 s unless it is renewed. Nothing was changed.`,
      nextStep: expect.stringContaining('within 42 s'),
    });
  });
});
