/**
 * Decides when the password of a client without a certificate is checked. Wrong passwords slow their pair of user and
 * address, and logins without recent failures go first.
 *
 * Passwords are checked one at a time, and nothing looks at a password before its login's place has come. Otherwise a
 * guesser could tell the right one by its quick answer, and cancel all other guesses before they are charged.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { RecentFailures } from './recent-failures.ts';
import { Throttle } from './throttle.ts';

/** How fast one address may guess one user's password, and the passwords of all users together. */
const PAIR_RATE = { intervalMs: 1000, burst: 10 };
const ADDRESS_RATE = { intervalMs: 250, burst: 40 };
/** A login of a failing pair is refused after this long. It waits at all because a refused client retries at once. */
const MAX_WAIT_MS = 5000;
/** A password that is known to be wrong is no new guess, so it is not charged. Only its own answer is delayed. */
const REPEAT_DELAY_MS = 2000;
/** Together, these leave over a third of the memory for requests without a token to other logins. */
const MAX_WAITING = 384;
const MAX_DELAYED_REPEATS = 256;
/** Limit on the users, addresses, pairs and wrong passwords that are remembered, for each of them. */
const MAX_REMEMBERED = 10_000;
const POLL_MS = 50;

export interface LoginAttempt {
  readonly address: string;
  /** null: there is no such user. All invented names count as one, so that they cannot displace what is known of others. */
  readonly user: string | null;
  /** All that decides the outcome: the name, the password and the stored hash. */
  readonly credentials: string;
  readonly isCallerGone: () => boolean;
  readonly isRight: () => Promise<boolean>;
  /** The queue holds the login back on purpose: its password is known to be wrong, or earlier logins have failed. */
  readonly onDelayed?: (why: 'wrong' | 'suspect') => void;
}

/** `unchecked`: the login has waited too long, had to make room, or its caller has gone. */
export type LoginOutcome = 'right' | 'wrong' | 'unchecked';

interface Waiting extends PromiseWithResolvers<LoginOutcome> {
  readonly attempt: LoginAttempt;
  readonly sinceMs: number;
}

interface Pair {
  readonly key: string;
  readonly address: string;
  readonly user: string;
  /** Oldest first. Invariant: not empty. */
  waiting: Waiting[];
}

export class LoginQueue {
  readonly #nowMs: () => number;
  readonly #pairs = new Map<string, Pair>();
  readonly #throttles: Record<'pair' | 'address', Throttle>;
  readonly #failures: Record<'pair' | 'user' | 'address' | 'credentials', RecentFailures>;
  readonly #digestKey = randomBytes(32);
  #waiting = 0;
  #delayedRepeats = 0;
  #isChecking = false;
  #poll: NodeJS.Timeout | undefined;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#throttles = {
      pair: new Throttle({ ...PAIR_RATE, nowMs }),
      address: new Throttle({ ...ADDRESS_RATE, nowMs }),
    };
    const recent = () => new RecentFailures(MAX_REMEMBERED, nowMs);
    this.#failures = { pair: recent(), user: recent(), address: recent(), credentials: recent() };
  }

  /** Rejects if `isRight` does. */
  check(attempt: LoginAttempt): Promise<LoginOutcome> {
    const { address } = attempt;
    const user = attempt.user ?? '';
    const key = `${address} ${user}`;
    const pair = this.#pairs.get(key) ?? { key, address, user, waiting: [] };
    const login = { ...Promise.withResolvers<LoginOutcome>(), attempt, sinceMs: this.#nowMs() };
    pair.waiting.push(login);
    this.#pairs.set(key, pair);
    this.#waiting += 1;
    this.#makeRoom();
    this.#poll ??= setInterval(() => this.#onPoll(), POLL_MS).unref();
    void this.#checkAllDue();
    return login.promise;
  }

  async #checkAllDue(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    for (let pair = this.#nextDue(); pair !== undefined; pair = this.#nextDue()) {
      const login = this.#take(pair, 0);
      const digest = createHmac('sha256', this.#digestKey).update(login.attempt.credentials).digest('base64');
      if (login.attempt.isCallerGone()) login.resolve('unchecked');
      else if (this.#failures.credentials.countOf(digest) > 0) this.#refuseRepeat(login, digest);
      else await this.#checkNow(pair, login.attempt, digest).then(login.resolve, login.reject);
    }
    this.#isChecking = false;
  }

  async #checkNow(pair: Pair, attempt: LoginAttempt, digest: string): Promise<LoginOutcome> {
    const isRight = await attempt.isRight().catch((error: unknown) => {
      this.#charge(pair, attempt);
      throw error;
    });
    if (isRight) return 'right';
    this.#charge(pair, attempt);
    this.#failures.credentials.add(digest);
    return 'wrong';
  }

  #charge({ key, address, user }: Pair, attempt: LoginAttempt): void {
    this.#throttles.pair.charge(key);
    this.#failures.pair.add(key);
    this.#failures.user.add(user);
    // An invented name costs no hash and guesses nobody's password.
    if (attempt.user === null) return;
    this.#throttles.address.charge(address);
    this.#failures.address.add(address);
  }

  #refuseRepeat({ resolve, attempt }: Waiting, digest: string): void {
    attempt.onDelayed?.('wrong');
    this.#failures.credentials.add(digest);
    if (this.#delayedRepeats >= MAX_DELAYED_REPEATS) return resolve('wrong');
    this.#delayedRepeats += 1;
    setTimeout(() => {
      this.#delayedRepeats -= 1;
      resolve('wrong');
    }, REPEAT_DELAY_MS).unref();
  }

  /**
   * The least suspect pair, then the one whose address has the fewest failures. Pairs without any go in order of arrival.
   * Among other equals the newest wins, so that a login need not wait for a flood from many fresh addresses.
   */
  #nextDue(): Pair | undefined {
    const { pair: ofPair, user: ofUser, address: ofAddress } = this.#failures;
    let best: { pair: Pair; suspicion: number; address: number } | undefined;
    for (const pair of this.#pairs.values()) {
      if (this.#isThrottled(pair)) continue;
      // A user's failures count, or one mistyped password would wait behind each address of a flood. They count less
      // than the pair's own, so that the user who is being guessed can still log in.
      const suspicion = ofPair.countOf(pair.key) + Math.log2(1 + ofUser.countOf(pair.user));
      const address = ofAddress.countOf(pair.address);
      if (suspicion + address === 0) return pair;
      if (best === undefined || (suspicion - best.suspicion || address - best.address) <= 0)
        best = { pair, suspicion, address };
    }
    return best?.pair;
  }

  #isThrottled({ key, address }: Pair): boolean {
    return this.#throttles.pair.waitMs(key) > 0 || this.#throttles.address.waitMs(address) > 0;
  }

  #makeRoom(): void {
    while (this.#waiting > MAX_WAITING) {
      const pair = this.#worstPair();
      if (pair === undefined) return;
      this.#take(pair, pair.waiting.length - 1).resolve('unchecked');
    }
  }

  /** The pair with the most failures and waiting logins, preferably of a failing user. Never one whose user and address have no failures. */
  #worstPair(): Pair | undefined {
    const { pair: ofPair, user: ofUser, address: ofAddress } = this.#failures;
    let worst: { pair: Pair; isUserFailing: boolean; load: number } | undefined;
    for (const pair of this.#pairs.values()) {
      // An invented name is certain to fail.
      const isUserFailing = pair.user === '' || ofUser.countOf(pair.user) > 0;
      if (!isUserFailing && (worst?.isUserFailing || ofAddress.countOf(pair.address) === 0)) continue;
      const load = ofPair.countOf(pair.key) + pair.waiting.length;
      if (worst === undefined || isUserFailing !== worst.isUserFailing || load > worst.load)
        worst = { pair, isUserFailing, load };
    }
    return worst?.pair;
  }

  #take(pair: Pair, at: number): Waiting {
    const [login] = pair.waiting.splice(at, 1);
    if (login === undefined) throw new Error('a pair without logins is in the queue');
    if (pair.waiting.length === 0) this.#pairs.delete(pair.key);
    this.#waiting -= 1;
    return login;
  }

  #onPoll(): void {
    for (const pair of this.#pairs.values()) {
      if (this.#isThrottled(pair)) for (const { attempt } of pair.waiting) attempt.onDelayed?.('suspect');
      const overdueBeforeMs = this.#failures.pair.countOf(pair.key) > 0 ? this.#nowMs() - MAX_WAIT_MS : -Infinity;
      for (const [at, { attempt, sinceMs }] of [...pair.waiting.entries()].reverse())
        if (sinceMs <= overdueBeforeMs || attempt.isCallerGone()) this.#take(pair, at).resolve('unchecked');
    }
    // A flood may have arrived before its first failure.
    this.#makeRoom();
    void this.#checkAllDue();
    if (this.#waiting > 0) return;
    clearInterval(this.#poll);
    this.#poll = undefined;
  }
}
