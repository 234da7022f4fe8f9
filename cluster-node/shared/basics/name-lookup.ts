/**
 * Keeps slow name resolution from looking like a dead host. If the first name server is down, each lookup takes 5 s and
 * succeeds, and Node runs only two lookups at a time. So connections share their lookups, and do not count their time.
 */
import { ProgressTimeout } from './progress-timeout.ts';

/** If a lookup takes longer than this, a recent answer is used instead. */
const PROMPT_LOOKUP_MS = 250;
const MAX_ANSWER_AGE_MS = 60_000;

type Addresses = { address: string; family: number }[];
type Options = { family?: number | 'IPv4' | 'IPv6' | undefined; hints?: number | undefined; all?: boolean | undefined };
type Reply = (error: Error | null, address: string | Addresses, family?: number) => void;

/** `resolve`: `lookup` of node:dns/promises. It is always asked, so a changed address is used as soon as it is known. */
export function shareLookups(resolve: (name: string, options: Options & { all: true }) => Promise<Addresses>) {
  const running = new Map<string, Promise<Addresses>>();
  const answers = new Map<string, { addresses: Addresses; atMs: number }>();
  const ask = (key: string, answer: Promise<Addresses>) => {
    const ended = answer.finally(() => running.delete(key));
    running.set(key, ended);
    const keep = (addresses: Addresses) => answers.set(key, { addresses, atMs: performance.now() });
    ended.then(keep, () => answers.delete(key));
    return ended;
  };
  const addressesOf = (name: string, { family = 0, hints = 0 }: Options = {}): Promise<Addresses> => {
    const key = `${name} ${family} ${hints}`;
    const answer = running.get(key) ?? ask(key, resolve(name, { family, hints, all: true }));
    const last = answers.get(key);
    if (last === undefined || performance.now() - last.atMs > MAX_ANSWER_AGE_MS) return answer;
    return new Promise((use, fail) => {
      const timer = setTimeout(use, PROMPT_LOOKUP_MS, last.addresses);
      void answer.then(use, fail).finally(() => clearTimeout(timer));
    });
  };
  /** For the option `lookup` of `net.connect`, `tls.connect` and `http2.connect`. */
  const lookup = (name: string, options: Options, reply: Reply): void =>
    void addressesOf(name, options).then(
      (found) => (options.all ? reply(null, found) : reply(null, found[0]?.address ?? '', found[0]?.family)),
      (error: Error) => reply(error, []),
    );
  return { addressesOf, lookup };
}

/** Call it in the tick in which the socket starts to connect. The limit begins again when the name is resolved. */
export function startConnectTimeout(
  socket: { readonly connecting?: boolean; on(event: 'connectionAttempt', listener: () => void): unknown } | null,
  limitMs: number,
  onEnd: (isUnresolved: boolean) => void,
): ProgressTimeout {
  let isResolving = socket?.connecting === true;
  const timeout = new ProgressTimeout(limitMs, () => onEnd(isResolving), { isSlow: () => isResolving });
  socket?.on('connectionAttempt', () => {
    if (isResolving) timeout.progress();
    isResolving = false;
  });
  return timeout;
}
