import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type LoginOutcome, LoginQueue } from './login-queue.ts';

const HASH_MS = 80;
const RIGHT = 'right';
const BALANCER = '10.0.0.1';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const times = <T>(count: number, make: (at: number) => T) => Array.from({ length: count }, (_, at) => make(at));
const start = (count: number, run: (at: number) => Promise<unknown>) => void Promise.all(times(count, run));

/** Users whose name begins with "invented" do not exist. */
function node() {
  const queue = new LoginQueue(() => Date.now());
  const checked: string[] = [];
  let guesses = 0;
  let pending = 0;
  const login = (address: string, name: string, password: string, isCallerGone = () => false) => {
    const user = name.startsWith('invented') ? null : name;
    const isRight = async () => {
      checked.push(name);
      if (user !== null) await wait(HASH_MS);
      return user !== null && password === RIGHT;
    };
    pending += 1;
    const credentials = `${name} ${password}`;
    return queue.check({ address, user, credentials, isCallerGone, isRight }).finally(() => (pending -= 1));
  };
  /** Tries again and again. Without a password, each attempt is a new guess. */
  const flood = async (address: string, name: () => string, password?: string) => {
    for (;;) await login(address, name(), password ?? `guess ${guesses++}`).then(() => wait(500));
  };
  const rightLoginMs = async (address: string, name: string) => {
    const startedAtMs = Date.now();
    let tookMs = Infinity;
    void login(address, name, RIGHT).then((outcome) => outcome === 'right' && (tookMs = Date.now() - startedAtMs));
    await vi.advanceTimersByTimeAsync(1000);
    return tookMs;
  };
  return { login, flood, rightLoginMs, checked, pending: () => pending };
}

it.each(['app', 'worker'])('user %s logs in at once while 16 at its address retry an old password', async (name) => {
  const { flood, rightLoginMs, checked } = node();
  start(16, () => flood(BALANCER, () => 'worker', 'old'));
  await vi.advanceTimersByTimeAsync(20_000);
  expect(checked).toEqual(['worker']);
  expect(await rightLoginMs(BALANCER, name)).toBe(HASH_MS);
});

it.each([
  ['one user', () => 'worker'],
  ['invented users', () => `invented ${Math.random()}`],
])('a user logs in at once while 1,000 clients at its address guess the passwords of %s', async (_, name) => {
  const { flood, rightLoginMs, pending } = node();
  start(1000, () => flood(BALANCER, name));
  await vi.advanceTimersByTimeAsync(3000);
  expect(pending()).toBeLessThan(400);
  expect(await rightLoginMs(BALANCER, 'app')).toBeLessThanOrEqual(2 * HASH_MS);
});

it.each([200, 15_000])('correct passwords log in at once, %i ms into guesses from 100 addresses', async (afterMs) => {
  const { flood, rightLoginMs } = node();
  start(500, (at) => flood(`10.0.1.${at % 100}`, () => 'worker'));
  await vi.advanceTimersByTimeAsync(afterMs);
  expect(await rightLoginMs('10.0.1.7', 'app')).toBeLessThanOrEqual(2 * HASH_MS);
  expect(await rightLoginMs('10.0.2.1', 'worker')).toBeLessThanOrEqual(2 * HASH_MS);
});

it('a user who has mistyped logs in at once while 100 addresses begin to guess at another user', async () => {
  const { flood, login, rightLoginMs } = node();
  void login(BALANCER, 'app', 'mistyped');
  start(100, (at) => flood(`10.0.1.${at}`, () => 'worker'));
  await vi.advanceTimersByTimeAsync(1000);
  expect(await rightLoginMs(BALANCER, 'app')).toBeLessThanOrEqual(2 * HASH_MS);
});

it('a full login queue drops attempts with invented user names, even before checking them, rather than a user who has mistyped', async () => {
  const { login, rightLoginMs } = node();
  void login(BALANCER, 'app', 'mistyped');
  await vi.advanceTimersByTimeAsync(HASH_MS);
  void login('10.0.1.1', 'worker', 'guess');
  start(1000, (at) => login(BALANCER, `invented ${at}`, 'guess'));
  expect(await rightLoginMs(BALANCER, 'app')).toBeLessThanOrEqual(2 * HASH_MS);
});

it('an address gets one password guess per second for a user, even while 20,000 invented user names are tried', async () => {
  const { flood, login, checked } = node();
  start(20, () => flood(BALANCER, () => 'worker'));
  for (let round = 0; round < 200; round++) {
    start(100, (at) => login(BALANCER, `invented ${round} ${at}`, 'guess'));
    await vi.advanceTimersByTimeAsync(100);
  }
  expect(checked.filter((name) => name === 'worker').length).toBeOneOf([30, 31]);
  expect(checked.length).toBeLessThanOrEqual(62);
});

it('an address gets four password guesses per second in total, and another user still logs in', async () => {
  const { flood, rightLoginMs, checked } = node();
  start(50, (at) => flood(BALANCER, () => `user ${at}`));
  await vi.advanceTimersByTimeAsync(20_000);
  expect(checked.length).toBeOneOf([120, 121]);
  expect(await rightLoginMs(BALANCER, 'app')).toBeLessThan(500);
});

it('the login queue checks one password guess at a time, from however many addresses', async () => {
  const { flood, checked } = node();
  start(300, (at) => flood(`address ${at}`, () => 'worker'));
  await vi.advanceTimersByTimeAsync(8000);
  expect(checked.length).toBeLessThanOrEqual(8000 / HASH_MS + 1);
});

it('a throttled user and address wait even with the right password, so that timing reveals nothing', async () => {
  const { flood, rightLoginMs } = node();
  start(20, () => flood(BALANCER, () => 'worker'));
  await vi.advanceTimersByTimeAsync(3000);
  expect(await rightLoginMs(BALANCER, 'worker')).toBe(Infinity);
});

it('the login queue drops logins whose callers have gone, but counts the one being checked', async () => {
  const { login, checked, pending } = node();
  let isGone = false;
  const outcomes = Promise.all(times(100, (at) => login(`10.0.1.${at}`, 'worker', `guess ${at}`, () => isGone)));
  isGone = true;
  await vi.advanceTimersByTimeAsync(HASH_MS);
  expect([checked.length, pending()]).toEqual([1, 0]);
  expect(await outcomes).toEqual<LoginOutcome[]>(['wrong', ...times(99, () => 'unchecked' as const)]);
});

it('the login queue refuses none of 1,000 correct logins that arrive together', async () => {
  const { login } = node();
  const outcomes = Promise.all(times(1000, () => login(BALANCER, 'app', RIGHT)));
  await vi.advanceTimersByTimeAsync(1000 * HASH_MS);
  expect(new Set(await outcomes)).toEqual(new Set(['right']));
});

it('the login queue tells a login why it is delayed: for a password that is known to be wrong, or for earlier failures', async () => {
  const queue = new LoginQueue(() => Date.now());
  const reasonsOf = async (credentials: string) => {
    const reasons = new Set<string>();
    const attempt = { address: BALANCER, user: 'worker', isCallerGone: () => false, isRight: async () => false };
    void queue.check({ ...attempt, credentials, onDelayed: (why) => reasons.add(why) });
    await vi.advanceTimersByTimeAsync(60);
    return [...reasons];
  };
  expect([await reasonsOf('old'), await reasonsOf('old')]).toEqual([[], ['wrong']]);
  for (let guess = 0; guess < 20; guess++) await reasonsOf(`guess ${guess}`);
  expect(await reasonsOf('new')).toEqual(['suspect']);
});
