/**
 * Applications that know only a load balancer's address: a writer with a certificate, a writer with a password, two
 * rivals for a lock, and a watcher. They use Node's etcd library and etcdctl, and none of Synod's code.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { Etcd3, type IOptions } from 'etcd3';
import type { programsIn } from '../clients/client-site.ts';
import type { TlsFiles } from './gateway.ts';

const PREFIX = 'app/n/';
export const PASSWORD_USER = { username: 'cron', password: 'sesame' };
const LOCK_SECONDS = 30;
const WRITE_EVERY_MS = 200;
const RESTART_AFTER_MS = 1000;
const CALL_MS = 10_000;

interface WatchResponse {
  readonly Events: readonly { readonly kv: { readonly key: string; readonly mod_revision: number } }[] | null;
  readonly CompactRevision: number;
}

async function listKeys(client: Etcd3) {
  const { kvs, header } = await client.getAll().prefix(PREFIX).exec();
  return { keys: new Set(kvs.map(({ key }) => key.toString())), revision: Number(header.revision) };
}

export class Applications {
  /** The keys whose put has succeeded, in that order. */
  readonly acknowledged: string[] = [];
  /** The keys that the watcher knows. */
  readonly watched = new Set<string>();
  /** How often the watcher had to list the keys, and the lock was taken. Both happen once at the start. */
  readonly counts = { listings: 0, lockGrants: 0 };
  readonly violations: string[] = [];
  readonly #programs: ReturnType<typeof programsIn>;
  readonly #endpoint: string;
  readonly #holders = new Set<ChildProcess>();
  #puts = 0;
  /** null: the watcher must list the keys. */
  #watchedUpTo: number | null = null;
  #running: { readonly end: AbortController; readonly ended: Promise<unknown>; readonly reader: Etcd3 } | null = null;

  constructor(programs: ReturnType<typeof programsIn>, endpoint: string) {
    this.#programs = programs;
    this.#endpoint = endpoint;
  }

  get isLockHeld(): boolean {
    return this.#holders.size > 0;
  }

  /** Starts them with these files. The watcher goes on where it has stopped. */
  start({ ca, cert, key }: TlsFiles): void {
    for (const [name, text] of Object.entries({ ca, cert, key })) this.#programs.write(`app.${name}`, text);
    const rootCertificate = Buffer.from(ca);
    const connect = (options: Partial<IOptions>) =>
      new Etcd3({ hosts: this.#endpoint, defaultCallOptions: () => ({ deadline: Date.now() + CALL_MS }), ...options });
    const withCertificate = connect({
      credentials: { rootCertificate, certChain: Buffer.from(cert), privateKey: Buffer.from(key) },
    });
    const withPassword = connect({ credentials: { rootCertificate }, auth: PASSWORD_USER });
    const end = new AbortController();
    const { signal } = end;
    const repeat = async (work: () => Promise<unknown>, everyMs: number) => {
      // An application tries again after any failure.
      for (; !signal.aborted; await pause(everyMs)) await work().catch(() => undefined);
    };
    // The library can hang for good if it finds its token invalid just after an outage.
    const aborted = once(signal, 'abort');
    const writeWith = (writer: string, client: Etcd3) =>
      Promise.race([this.write(writer, (name) => client.put(name).value('').exec()), aborted]);
    const ended = Promise.all([
      repeat(() => writeWith('certificate', withCertificate), WRITE_EVERY_MS),
      repeat(() => writeWith('password', withPassword), WRITE_EVERY_MS),
      repeat(() => this.#watch(withCertificate, signal), RESTART_AFTER_MS),
      repeat(() => this.#lock(signal), RESTART_AFTER_MS),
      repeat(() => this.#lock(signal), RESTART_AFTER_MS),
    ]).then(() => [withCertificate, withPassword].map((client) => client.close()));
    this.#running = { end, ended, reader: withCertificate };
  }

  /** With SIGINT, the holder releases the lock first. */
  async stop(how: 'SIGINT' | 'SIGKILL'): Promise<void> {
    this.#running?.end.abort(how);
    await this.#running?.ended;
    this.#running = null;
  }

  /** Puts a new key, and notes it if `put` succeeds. */
  async write(writer: string, put: (key: string) => Promise<unknown>): Promise<void> {
    const key = `${PREFIX}${writer}/${this.#puts++}`;
    await put(key);
    this.acknowledged.push(key);
  }

  read(): ReturnType<typeof listKeys> {
    if (this.#running === null) throw new Error('the applications are stopped');
    return listKeys(this.#running.reader);
  }

  /** Like an informer, it lists the keys whenever the revision that it needs is compacted. */
  async #watch(client: Etcd3, signal: AbortSignal): Promise<void> {
    if (this.#watchedUpTo === null) {
      const { keys, revision } = await listKeys(client);
      this.watched.clear();
      for (const key of keys) this.watched.add(key);
      this.#watchedUpTo = revision;
      this.counts.listings++;
    }
    await this.#etcdctl(`watch ${PREFIX} --prefix --rev ${this.#watchedUpTo + 1} -w json`, signal, (line) => {
      const { Events, CompactRevision } = JSON.parse(line) as WatchResponse;
      for (const { kv } of Events ?? []) {
        if (kv.mod_revision <= (this.#watchedUpTo ?? 0))
          this.violations.push(`revision ${kv.mod_revision} came after ${this.#watchedUpTo}`);
        this.#watchedUpTo = kv.mod_revision;
        this.watched.add(atob(kv.key));
      }
      if (CompactRevision > 0) this.#watchedUpTo = null;
    });
  }

  /** etcdctl prints a line when it has the lock, and exits when it has lost it. */
  async #lock(signal: AbortSignal): Promise<void> {
    const child = await this.#etcdctl(`lock app/lock --ttl ${LOCK_SECONDS}`, signal, (line, holder) => {
      // A holder that is told to stop releases the lock before it exits.
      if (!line.startsWith('app/lock/') || signal.aborted) return;
      if (this.isLockHeld) this.violations.push(`${line} got the lock while its rival held it`);
      this.#holders.add(holder);
      this.counts.lockGrants++;
    });
    this.#holders.delete(child);
  }

  /** Resolves when it has exited. */
  async #etcdctl(words: string, signal: AbortSignal, onLine: (line: string, child: ChildProcess) => void) {
    const files = '--cacert app.ca --cert app.cert --key app.key';
    signal.throwIfAborted();
    const child = this.#programs.start(`etcdctl --endpoints ${this.#endpoint} ${files} ${words}`);
    const stop = () => child.kill(signal.reason as NodeJS.Signals);
    signal.addEventListener('abort', stop);
    if (child.stdout) createInterface(child.stdout).on('line', (line) => onLine(line, child));
    await once(child, 'close');
    signal.removeEventListener('abort', stop);
    return child;
  }
}
