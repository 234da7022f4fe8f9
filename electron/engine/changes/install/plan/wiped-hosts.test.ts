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

it("applying a cluster's plan refuses to reinstall a majority of wiped hosts, also after a failed operation", () => {
  for (const letters of ['dee', '?ee', 'eee', 'e']) expect(remedies(letters)).toEqual(['recoverCluster']);
  expect(remedies('dee', { lifecycle: 'incomplete' })).toEqual(['recoverCluster']);
  expect(remedies('?ee', { lifecycle: 'incomplete' })).toEqual(['recoverCluster']);
});

it("applying a cluster's plan refuses to reinstall a wiped founding member, even if the later members have their data", () => {
  expect(remedies('ejj', { founders: [1] })).toEqual(['replaceNode']);
});

it("applying a cluster's plan refuses to reinstall a single wiped host, so that hosts cannot be wiped one after another", () => {
  for (const letters of ['dde', 'd?e', 'die']) expect(remedies(letters)).toEqual(['replaceNode']);
  expect(remedies('mde', { lifecycle: 'incomplete' })).toEqual(['replaceNode']);
  expect(remedies('dde', { lifecycle: 'incomplete', wasProvisioned: true })).toEqual(['replaceNode']);
  expect(remedies('de')).toEqual(['recoverCluster']);
});

it("applying a cluster's plan installs nodes on empty hosts while the creation of the cluster is unfinished", () => {
  for (const letters of ['dde', 'med']) expect(remedies(letters, { lifecycle: 'incomplete' })).toBeNull();
  expect(remedies('iee', { lifecycle: 'incomplete' })).toBeNull();
});

it("resuming a cluster's creation refuses empty hosts if a peer has already been in contact with the node of one of them", () => {
  expect(remedies('mdeed', { lifecycle: 'incomplete' })).toEqual(['replaceNode', 'replaceNode']);
});

it("applying a cluster's plan installs on the empty host of a joining node, and on those of a half-created cluster", () => {
  expect(remedies('dddn')).toBeNull();
  expect(remedies('ddee', { lifecycle: 'incomplete' })).toBeNull();
});

it("applying a cluster's plan refuses to reinstall a wiped node that joined later, once a peer has been in contact with it", () => {
  expect(remedies('mdn')).toEqual(['replaceNode']);
});

it("applying a cluster's plan continues a restore on hosts that were empty before it, but not on a majority wiped since", () => {
  for (const letters of ['sss', 'dss', 'dde']) expect(remedies(letters, begun(false))).toBeNull();
  for (const letters of ['dee', '?ee']) expect(remedies(letters, begun(false))).toEqual(['recoverCluster']);
  expect(remedies('dss', begun(true))).toEqual(['recoverCluster']);
});
