/** The versions of a key, and the difference between two of them. */
import { diffArrays } from 'diff';
import type { KeyDiffRequest, KeyVersions, KeyVersionsRequest, ValueDiff } from '../../../contract/keys/key-history.ts';
import { hexDump, prettyJson, decodeIfText } from '../../../shared/value-text.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { askNodes } from './ask-nodes.ts';
import { keyTextToBytes, toRawKey } from './key-forms.ts';
import { answeringNodeFields, type NodeSelector } from './nodes-to-ask.ts';

const AROUND = 3;
const CHARACTERS_AROUND = 40;
const MAX_LINES = 1000;
const MAX_LINE_LENGTH = 1000;
/** Diffing is quadratic in the edits. Above this, all lines from the first to the last change count as replaced. */
const MAX_EDITS = 500;

export async function versionsOfKey(nodesFor: NodeSelector, asked: KeyVersionsRequest): Promise<KeyVersions> {
  const request = {
    key: toRawKey(asked.key),
    upTo: asked.revision,
    limit: asked.limit,
    serializable: asked.asKnownBy !== null,
  };
  const { value, member } = await askNodes(await nodesFor(asked), async (client) => {
    const history = await client.inspect('Versions', request);
    // A compacted revision has no versions either. A read at that revision fails, unlike a read of a missing key.
    if (history.versions.length === 0 && asked.revision !== null) await rangeAt(client, asked, asked.revision);
    return history;
  });
  return { ...answeringNodeFields(member), ...value };
}

function rangeAt(client: EtcdClient, asked: Pick<KeyVersionsRequest, 'key' | 'asKnownBy'>, revision: number) {
  return client.range({
    key: keyTextToBytes(asked.key),
    revision: BigInt(revision),
    serializable: asked.asKnownBy !== null,
  });
}

export async function diffOfKey(nodesFor: NodeSelector, asked: KeyDiffRequest): Promise<ValueDiff> {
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

type Line = ValueDiff['lines'][number];

/** Compares two values line by line, in the most readable form that both have and in which they differ. */
function diffOf(before: Uint8Array, after: Uint8Array): ValueDiff {
  const { form, texts } = formOf(before, after);
  const [from = [], to = []] = texts.map((text) => (text === '' ? [] : text.split('\n')));
  const parts = diffArrays(from, to, { maxEditLength: MAX_EDITS }) ?? replaced(from, to);
  if (!parts.some(({ added, removed }) => added || removed)) return { form, lines: [], isCut: false };
  const all = parts.flatMap(({ added, removed, value }, at): Line[] => {
    // Each side gets half of the line limit, so that both sides of a large change are shown.
    if (added || removed) {
      const neighbour = parts[added ? at - 1 : at + 1];
      const others = neighbour?.added || neighbour?.removed ? neighbour.value : [];
      return value
        .slice(0, MAX_LINES / 2)
        .map((text, line) => ({ kind: added ? 'added' : 'removed', text: fromChange(text, others[line] ?? '') }));
    }
    return shortened(value, { head: at === 0 ? 0 : AROUND, tail: at === parts.length - 1 ? 0 : AROUND });
  });
  const isCut =
    all.length > MAX_LINES ||
    all.some(({ text }) => text.length > MAX_LINE_LENGTH) ||
    parts.some(({ added, removed, value }) => (added || removed) && value.length > MAX_LINES / 2);
  const lines = all.slice(0, MAX_LINES).map(({ kind, text }) => ({ kind, text: text.slice(0, MAX_LINE_LENGTH) }));
  return { form, lines, isCut };
}

/** Skips the common start of two lines if their difference would be cut off. */
function fromChange(line: string, other: string): string {
  let same = 0;
  while (same < line.length && line[same] === other[same]) same++;
  return same < MAX_LINE_LENGTH - CHARACTERS_AROUND ? line : `…${line.slice(same - CHARACTERS_AROUND)}`;
}

function formOf(before: Uint8Array, after: Uint8Array): { form: ValueDiff['form']; texts: string[] } {
  const [from, to] = [decodeIfText(before), decodeIfText(after)];
  if (from === null || to === null) return { form: 'hex', texts: [hexDump(before), hexDump(after)] };
  const [fromJson, toJson] = [from && prettyJson(from), to && prettyJson(to)];
  if (fromJson === null || toJson === null || fromJson === toJson) return { form: 'text', texts: [from, to] };
  return { form: 'json', texts: [fromJson, toJson] };
}

function replaced(from: readonly string[], to: readonly string[]) {
  const most = Math.min(from.length, to.length);
  let [head, tail] = [0, 0];
  while (head < most && from[head] === to[head]) head++;
  while (head + tail < most && from.at(-1 - tail) === to.at(-1 - tail)) tail++;
  return [
    { added: false, removed: false, value: from.slice(0, head) },
    { added: false, removed: true, value: from.slice(head, from.length - tail) },
    { added: true, removed: false, value: to.slice(head, to.length - tail) },
    { added: false, removed: false, value: from.slice(from.length - tail) },
  ];
}

function shortened(texts: readonly string[], { head, tail }: { head: number; tail: number }): Line[] {
  const same = (part: readonly string[]) => part.map((text): Line => ({ kind: 'same', text }));
  const leftOut = texts.length - head - tail;
  if (leftOut <= 1) return same(texts);
  const gap: Line = { kind: 'gap', text: `${leftOut} unchanged lines` };
  return [...same(texts.slice(0, head)), gap, ...same(texts.slice(texts.length - tail))];
}
