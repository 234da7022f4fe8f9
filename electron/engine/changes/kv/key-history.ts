/** The versions of a key, and the difference between two of them. */
import {
  type InspectionAnswer,
  type KeyVersion,
  leaseText,
} from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import type { KeyDiffRequest, KeyVersions, KeyVersionsRequest, ValueDiff } from '../../../contract/key-history.ts';
import { EtcdCallError, isUnknownMethod } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { askNodes } from './ask-nodes.ts';
import { bytesOf, rawOf } from './key-forms.ts';
import { answeredBy, type NodesFor } from './nodes-to-ask.ts';
import { diffOf } from './value-diff.ts';

/** Each one takes a request that carries its value. */
const MOST_READ_ONE_BY_ONE = 20;

export async function versionsOfKey(nodesFor: NodesFor, asked: KeyVersionsRequest): Promise<KeyVersions> {
  const request = {
    key: rawOf(asked.key),
    upTo: asked.revision,
    limit: asked.limit,
    serializable: asked.asKnownBy !== null,
  };
  const { value, member } = await askNodes(await nodesFor(asked), async (client) => {
    const history = await client.inspect('Versions', request).catch((error: unknown) => {
      if (!isUnknownMethod(error)) throw error;
      return readOneByOne(client, asked);
    });
    // A compacted revision has no versions either. Reading at it fails, which tells it from a missing key.
    if (history.versions.length === 0 && asked.revision !== null) await rangeAt(client, asked, asked.revision);
    return history;
  });
  return { ...answeredBy(member), ...value };
}

function rangeAt(client: EtcdClient, asked: Pick<KeyVersionsRequest, 'key' | 'asKnownBy'>, revision: number) {
  return client.range({ key: bytesOf(asked.key), revision: BigInt(revision), serializable: asked.asKnownBy !== null });
}

/** For nodes of earlier releases. It finds only the versions since the key was last created. */
async function readOneByOne(client: EtcdClient, asked: KeyVersionsRequest): Promise<InspectionAnswer<'Versions'>> {
  const read = (revision: number) => rangeAt(client, asked, revision);
  const newest = await read(asked.revision ?? 0);
  const revision = Number(newest.header?.revision);
  const versions: KeyVersion[] = [];
  let [pair] = newest.kvs;
  let readAt = asked.revision ?? revision;
  while (pair !== undefined && versions.length < Math.min(asked.limit, MOST_READ_ONE_BY_ONE)) {
    const [written, version] = [Number(pair.modRevision), Number(pair.version)];
    const lease = pair.lease === 0n ? null : leaseText(pair.lease);
    versions.push({ revision: written, readAt, version, valueBytes: pair.value.length, lease, stamp: null });
    readAt = written - 1;
    [pair] = version === 1 ? [] : await read(readAt).then(({ kvs }) => kvs, noneIfCompacted);
  }
  return { revision, versions, hasMore: pair !== undefined };
}

function noneIfCompacted(error: unknown): [] {
  if (error instanceof EtcdCallError && error.refusal === 'compacted') return [];
  throw error;
}

export async function diffOfKey(nodesFor: NodesFor, asked: KeyDiffRequest): Promise<ValueDiff> {
  const { key, from, to } = asked;
  const { value: answers } = await askNodes(await nodesFor(asked), (client) =>
    Promise.all([rangeAt(client, asked, from), rangeAt(client, asked, to)]),
  );
  const [before, after] = answers.map(({ kvs }) => kvs[0]?.value);
  if (before === undefined && after === undefined)
    throw new FailureError({
      kind: 'notFound',
      message: `There was no key ${key} at revision ${from}, nor at ${to}.`,
      nextStep: 'Check its name, and choose two of its versions.',
    });
  const diff = diffOf(before ?? new Uint8Array(0), after ?? new Uint8Array(0));
  return before && after ? diff : { ...diff, missingAt: before ? to : from };
}
