import { expect, it } from 'vitest';
import { remediesOf } from '../../../state/failures/pure/advice.ts';
import type { GenerationStart, StoredCluster } from '../../../state/store/records.ts';
import { wipedHostsRefusal, parseKnownMemberSlots } from './wiped-hosts.ts';

/**
 * A letter for each member. d: has data; m: has also met member 3; i: only installed; e: emptied; ?: not examined;
 * j: joined later, has data; n: joins, has nothing; s: has only the seed.
 */
function remedies(letters: string, more: Partial<Parameters<typeof wipedHostsRefusal>[0]> = {}) {
  const members = letters.split('').map((letter, at) => ({
    name: `node-${at}`,
    memberSlot: at + 1,
    host: `db${at}`,
    joined: 'jn'.includes(letter) ? { contacts: [] } : null,
    holds:
      letter === '?'
        ? undefined
        : {
            config: !'ens'.includes(letter),
            data: 'djm'.includes(letter),
            seed: letter === 's',
            met: parseKnownMemberSlots(letter === 'm' ? '{"disks":{"3":{}},"crc":1}' : undefined),
          },
  }));
  const refusal = wipedHostsRefusal(
    { clusterId: 'c-aaaaaaaa', name: 'orders', lifecycle: 'provisioned', founders: [], ...more },
    members,
  );
  return refusal && remediesOf([refusal]).remedies?.map(({ kind }) => kind);
}

const begun = (hasServed: boolean) =>
  ({
    lifecycle: 'incomplete',
    wasProvisioned: true,
    beginnings: [{ hasServed } as GenerationStart],
  }) satisfies Partial<StoredCluster>;

it('refuses to reinstall a majority of emptied hosts, also after a failed change', () => {
  for (const letters of ['dee', '?ee', 'eee', 'e']) expect(remedies(letters)).toEqual(['recoverCluster']);
  expect(remedies('dee', { lifecycle: 'incomplete' })).toEqual(['recoverCluster']);
  expect(remedies('?ee', { lifecycle: 'incomplete' })).toEqual(['recoverCluster']);
});

it('refuses an emptied founder by counting only the founders, since an empty node knows no other members', () => {
  expect(remedies('ejj', { founders: [1] })).toEqual(['replaceNode']);
});

it('refuses a single emptied host, so that hosts cannot be emptied one after another', () => {
  for (const letters of ['dde', 'd?e', 'die']) expect(remedies(letters)).toEqual(['replaceNode']);
  expect(remedies('mde', { lifecycle: 'incomplete' })).toEqual(['replaceNode']);
  expect(remedies('dde', { lifecycle: 'incomplete', wasProvisioned: true })).toEqual(['replaceNode']);
  expect(remedies('de')).toEqual(['recoverCluster']);
});

it('allows an unfinished creation', () => {
  for (const letters of ['dde', 'med']) expect(remedies(letters, { lifecycle: 'incomplete' })).toBeNull();
  expect(remedies('iee', { lifecycle: 'incomplete' })).toBeNull();
});

it('refuses if one of the empty hosts had a node, although a creation has not reached the other', () => {
  expect(remedies('mdeed', { lifecycle: 'incomplete' })).toEqual(['replaceNode', 'replaceNode']);
});

it('allows a joining node and a half-finished creation', () => {
  expect(remedies('dddn')).toBeNull();
  expect(remedies('ddee', { lifecycle: 'incomplete' })).toBeNull();
});

it('refuses a node that has joined, once a peer has met it', () => {
  expect(remedies('mdn')).toEqual(['replaceNode']);
});

it('allows an unfinished restore on hosts that were empty before it, but not on a majority that was emptied since', () => {
  for (const letters of ['sss', 'dss', 'dde']) expect(remedies(letters, begun(false))).toBeNull();
  for (const letters of ['dee', '?ee']) expect(remedies(letters, begun(false))).toEqual(['recoverCluster']);
  expect(remedies('dss', begun(true))).toEqual(['recoverCluster']);
});
