import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Role } from '../../../contract/model/person.ts';
import { type PersonalLink, personNameSchema } from '../../../contract/state/people.ts';
import { AuditLog } from '../audit/audit.ts';
import { FleetStore } from '../store/store.ts';
import { People } from './people.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const clock = () => nowUnixMs;
let nowUnixMs: number;
let folder: string;
let store: FleetStore;
let audit: AuditLog;
let people: People;

const path = () => join(folder, 'people.json');

async function restart(): Promise<void> {
  await people.close();
  people = new People({ path: path(), audit, clock });
}

beforeEach(() => {
  nowUnixMs = 1_800_000_000_000;
  folder = mkdtempSync(join(tmpdir(), 'people-'));
  store = new FleetStore({ path: join(folder, 'fleet.db'), clock });
  audit = new AuditLog({ store, clock });
  people = new People({ path: path(), audit, clock });
});
afterEach(async () => {
  vi.useRealTimers();
  await people.close();
  store.close();
  rmSync(folder, { recursive: true });
});

const tokenOf = ({ url }: PersonalLink) => url.split('token=')[1] as string;
const use = (link: PersonalLink) => people.sessions.signInWithLink(tokenOf(link), '192.0.2.1');
const signedIn = async (name: string, role: Role) => (await use(await people.add({ name, role }))) as string;
const withSso = (name: string, groupRole: Role | null) =>
  people.sessions.signInWithSso({ name, groupRole, rules: 'rules' }, '192.0.2.1');
const proofOf = (secret: string | null) => ({ secret: secret ?? '', ssoRules: 'rules' });
const roleOf = (secret: string | null) => people.sessions.personOf(proofOf(secret))?.role ?? null;

/** Opens a connection. `ended` resolves when the session no longer covers it. */
async function connect(secret: string | null) {
  const leaving = new AbortController();
  const held = people.sessions.hold(proofOf(secret), leaving.signal);
  expect((await held.next()).done).toBe(false);
  return { ended: held.next(), leave: () => leaving.abort() };
}

describe('a personal sign-in link', () => {
  it('signs in only one of two browsers that use it at once', async () => {
    const link = await people.add({ name: 'ada', role: 'viewer' });
    expect((await Promise.all([use(link), use(link)])).map(roleOf)).toEqual(['viewer', null]);
  });

  it('expires after 24 hours', async () => {
    const [early, late] = [await people.add({ name: 'ada', role: 'viewer' }), await people.link({ name: 'ada' })];
    nowUnixMs += DAY_MS - 1;
    expect(await use(early)).not.toBeNull();
    nowUnixMs += 1;
    expect(await use(late)).toBeNull();
  });

  it("uses the web console's configured address, also after a restart and while another console runs on a random port", async () => {
    expect((await people.add({ name: 'ada', role: 'viewer' })).url).toMatch(/^\/#token=/);
    await people.setAddress({ origin: 'https://team.example', isFixed: true });
    await people.setAddress({ origin: 'http://127.0.0.1:1', isFixed: false });
    expect((await people.link({ name: 'ada' })).url).toMatch(/^https:..team.example\/#token=/);
    await restart();
    expect((await people.link({ name: 'ada' })).url).toMatch(/^https:..team.example\/#token=/);
  });
});

describe('a web console session', () => {
  it('survives a restart, although neither the stored file nor the audit log contains its secret or a sign-in token', async () => {
    const secret = await signedIn('ada', 'operator');
    const unused = await people.link({ name: 'ada' });
    await restart();
    const stored = readFileSync(path(), 'utf8') + JSON.stringify(audit.list({ limit: 100 }));
    for (const hidden of [secret, tokenOf(unused)]) expect(stored).not.toContain(hidden);
    expect(statSync(path()).mode & 0o077).toBe(0);
    expect([roleOf(secret), roleOf(await use(unused))]).toEqual(['operator', 'operator']);
  });

  it('ends 30 days after its last use', async () => {
    const secret = await signedIn('ada', 'viewer');
    nowUnixMs += 29 * DAY_MS;
    (await connect(secret)).leave();
    await restart();
    nowUnixMs += 30 * DAY_MS - 1;
    expect(roleOf(secret)).toBe('viewer');
    nowUnixMs += 1;
    expect(roleOf(secret)).toBeNull();
  });

  it('lasts beyond 30 days while its browser stays connected, as on a wall display', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const secret = await signedIn('wall', 'viewer');
    const { leave } = await connect(secret);
    await people.link({ name: 'wall' });
    nowUnixMs += 29 * DAY_MS;
    vi.advanceTimersByTime(10_000);
    leave();
    await restart();
    nowUnixMs += 29 * DAY_MS;
    expect(roleOf(secret)).toBe('viewer');
  });

  it("is disconnected when its user's role changes, while other users' sessions are not", async () => {
    const [ada, bob] = [await signedIn('ada', 'admin'), await signedIn('bob', 'admin')];
    const [ofAda, ofBob] = [await connect(ada), await connect(bob)];
    await people.setRole({ name: 'ada', role: 'viewer' });
    await ofAda.ended;
    expect(roleOf(ada)).toBe('viewer');
    expect(people.list().map(({ connections }) => connections)).toEqual([0, 1]);
    ofBob.leave();
  });

  it('stays invalid, as does an unused sign-in link, when its removed user is added again', async () => {
    const secret = await signedIn('ada', 'admin');
    const [unused, { ended }] = [await people.link({ name: 'ada' }), await connect(secret)];
    await people.remove({ name: 'ada' });
    await ended;
    await people.add({ name: 'ada', role: 'admin' });
    expect([roleOf(secret), await use(unused)]).toEqual([null, null]);
  });

  it("ends by signing out, which leaves the person's other browsers signed in", async () => {
    const [first, second] = [await signedIn('ada', 'admin'), await use(await people.link({ name: 'ada' }))];
    await people.sessions.signOut(proofOf(first));
    expect([roleOf(first), roleOf(second)]).toEqual([null, 'admin']);
  });
});

describe('single sign-on', () => {
  it('prefers the role given to a user by name to the role of their group, and refuses a user with neither', async () => {
    await people.add({ name: 'ada@example.org', role: 'viewer' });
    expect(roleOf(await withSso('ada@example.org', 'admin'))).toBe('viewer');
    expect(roleOf(await withSso('bob@example.org', 'operator'))).toBe('operator');
    expect(await withSso('eve@example.org', null)).toBeNull();
    expect(people.list().map(({ isFromGroup }) => isFromGroup)).toEqual([false, true]);
  });

  it('ends a session after 12 hours, also on an open connection', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const secret = await withSso('bob@example.org', 'operator');
    nowUnixMs += 12 * HOUR_MS - 1;
    const { ended } = await connect(secret);
    nowUnixMs += 1;
    vi.advanceTimersByTime(1);
    await ended;
    expect(roleOf(secret)).toBeNull();
  });

  it('does not let a removed person back in through a group', async () => {
    await withSso('bob@example.org', 'operator');
    await people.remove({ name: 'bob@example.org' });
    expect(await withSso('bob@example.org', 'operator')).toBeNull();
    await people.add({ name: 'bob@example.org', role: 'viewer' });
    expect(roleOf(await withSso('bob@example.org', 'operator'))).toBe('viewer');
  });

  it('lets an admin remove a user who signed in through a group and whose session has ended, but not a name that it has never seen', async () => {
    await withSso('bob@example.org', 'operator');
    nowUnixMs += DAY_MS;
    await restart();
    await expect(people.remove({ name: 'bop@example.org' })).rejects.toThrow('not on the list');
    await people.remove({ name: 'bob@example.org' });
    expect(await withSso('bob@example.org', 'operator')).toBeNull();
  });

  it('ends a session when the rules that map groups to roles change', async () => {
    const secret = (await withSso('bob@example.org', 'admin')) as string;
    expect(people.sessions.personOf({ secret, ssoRules: 'other rules' })).toBeNull();
  });
});

it('the audit log records changes to users and sign-ins, a repeatedly refused sign-in only once, and no attempt with a wrong token', async () => {
  const secret = await signedIn('ada', 'viewer');
  await people.setRole({ name: 'ada', role: 'admin' });
  await people.sessions.signOut(proofOf(secret));
  await people.remove({ name: 'ada' });
  await people.sessions.signInWithLink('wrong', '192.0.2.1');
  for (const _ of [1, 2]) await withSso('eve', null);
  const entries = audit.list({ limit: 100 }).toReversed();
  expect(entries.map(({ kind, who, result }) => `${kind} ${who.includes('@') ? 'owner' : who} ${result}`)).toEqual([
    'personAdd owner succeeded',
    'signIn ada succeeded',
    'personRole owner succeeded',
    'signOut ada succeeded',
    'personRemove owner succeeded',
    'signIn eve failed',
  ]);
});

it('adding a console user twice, or changing an unknown user, is refused', async () => {
  await people.add({ name: 'ada', role: 'viewer' });
  await expect(people.add({ name: 'ada', role: 'admin' })).rejects.toThrow(/already on the list/);
  const bob = { name: 'bob', role: 'admin' } as const;
  for (const change of ['setRole', 'link', 'remove'] as const)
    await expect(people[change](bob)).rejects.toThrow(/not on the list/);
  expect(people.list()).toMatchObject([{ name: 'ada', role: 'viewer', unusedLinks: 1 }]);
});

it('a damaged file of console users (people.json) is never overwritten', async () => {
  writeFileSync(path(), '{');
  await expect(people.add({ name: 'ada', role: 'admin' })).rejects.toThrow(/cannot be read/);
  expect(readFileSync(path(), 'utf8')).toBe('{');
});

it("a console user's name is lower-cased, and letters that only look like ASCII are refused", () => {
  expect(personNameSchema.parse('Kim@Example.org')).toBe('kim@example.org');
  expect(personNameSchema.safeParse('\u212Aim@example.org').success).toBe(false);
});
