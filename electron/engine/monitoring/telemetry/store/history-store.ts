/**
 * The engine's interface to the history file, which never waits for the disk. If the disk is too slow, seconds are
 * dropped and counted, so nothing queues up.
 */
import { Worker } from 'node:worker_threads';
import type { HistoryStatus } from '../../../../contract/monitoring/history.ts';
import { Listeners } from '../../../state/basics/listeners.ts';
import type { MetricFrame } from '../rings/frame.ts';
import type { SeriesColumns } from '../rings/rings.ts';
import {
  type HistoryFileFacts,
  type FromHistoryThread,
  type HistoryThreadQuery,
  type SeriesSelection,
  type HistoryTierQuery,
  type MetricSubject,
  type HistoryThreadOptions,
  type ToHistoryThread,
} from './messages.ts';
import { packMetricFrame } from './packed-second.ts';

/** Maximum number of seconds that wait for the disk. */
const MAX_WAITING = 30;
/** Maximum number of waiting queries. Normal use never has more. */
const MAX_ASKED = 64;
const CLOSE_MS = 5000;

export type HistoryStoreState = Pick<
  HistoryStatus,
  'state' | 'notice' | 'droppedSeconds' | 'waitingSeconds' | 'lastFailure'
>;

export interface HistoryStoreOptions extends HistoryThreadOptions {
  /** Path of the thread's program. */
  readonly program: string;
  readonly onNotice: (notice: string) => void;
}

export class HistoryUnavailableError extends Error {
  override readonly name = 'HistoryUnavailableError';
}

export class HistoryStore {
  readonly #worker: Worker;
  readonly #onNotice: (notice: string) => void;
  readonly #replacements = new Listeners();
  /** Calls the listener when the file has been set aside and an empty one has taken its place. */
  readonly onReplaced = this.#replacements.add;
  readonly #ids = new Map<string, number>();
  #lastId = 0;
  #news: MetricSubject[] = [];
  #early: MetricFrame[] = [];
  readonly #asked = new Map<number, PromiseWithResolvers<unknown>>();
  #lastAsked = 0;
  #state: HistoryStoreState['state'] = 'opening';
  #notice: string | null = null;
  #waiting = 0;
  #dropped = 0;
  #lastFailure: string | null = null;
  readonly #ended = Promise.withResolvers<void>();

  constructor({ program, onNotice, path, nowUnixMs }: HistoryStoreOptions) {
    this.#onNotice = onNotice;
    const workerData: HistoryThreadOptions = { path, nowUnixMs };
    this.#worker = new Worker(program, { workerData, name: 'synod-history' });
    this.#worker.on('message', (message: FromHistoryThread) => this.#hear(message));
    this.#worker.on('error', (error: Error) => this.#give(error.message));
    this.#worker.on('exit', () => {
      this.#give('its thread has exited');
      this.#refuseAll('its thread has exited');
      this.#ended.resolve();
    });
  }

  get status(): HistoryStoreState {
    return {
      state: this.#state,
      notice: this.#notice,
      droppedSeconds: this.#dropped,
      waitingSeconds: this.#waiting + this.#early.length,
      lastFailure: this.#lastFailure,
    };
  }

  /** Queues a second for writing, or drops it. */
  put(frame: MetricFrame): void {
    if (this.#state === 'opening' && this.#early.length < MAX_WAITING) return void this.#early.push(frame);
    if (this.#state !== 'ready') return this.#drop(this.#lastFailure ?? 'there is no history file');
    if (this.#waiting >= MAX_WAITING) return this.#drop('the disk of the history file is too slow');
    const rows = packMetricFrame(frame, ({ subject }) => this.#idOf(subject));
    const news = this.#news;
    this.#news = [];
    this.#waiting += 1;
    this.#send({ kind: 'second', atUnixMs: frame.atUnixMs, rows, news }, [rows.buffer as ArrayBuffer]);
  }

  /** One value per second. NaN: unknown. Rejects with HistoryUnavailableError. */
  seconds(question: SeriesSelection): Promise<Map<string, Float64Array>> {
    return this.#ask({ about: 'seconds', ...question }) as Promise<Map<string, Float64Array>>;
  }

  /** At most `maxPoints` rows with longer intervals. Rejects with HistoryUnavailableError. */
  steps(question: HistoryTierQuery): Promise<SeriesColumns> {
    return this.#ask({ about: 'steps', ...question }) as Promise<SeriesColumns>;
  }

  /** Adds past seconds where the file has a gap. Rejects with HistoryUnavailableError. */
  async fill(frames: readonly MetricFrame[]): Promise<void> {
    // The thread sends the subjects' numbers before its first answer, so wait for one.
    if (this.#state === 'opening') await this.facts();
    if (this.#state !== 'ready') return;
    const seconds = frames.map((frame) => ({
      at: frame.atUnixMs / 1000,
      rows: packMetricFrame(frame, ({ subject }) => this.#idOf(subject)),
    }));
    // Keep the new subjects in `#news`, because this request may be refused.
    await this.#ask({ about: 'gaps', seconds, news: this.#news });
  }

  facts(): Promise<HistoryFileFacts> {
    return this.#ask({ about: 'file' }) as Promise<HistoryFileFacts>;
  }

  async close(): Promise<void> {
    this.#send({ kind: 'close' });
    const late = setTimeout(() => this.#worker.terminate(), CLOSE_MS);
    await this.#ended.promise;
    clearTimeout(late);
  }

  #idOf(subject: string): number {
    const known = this.#ids.get(subject);
    if (known !== undefined) return known;
    this.#lastId += 1;
    this.#ids.set(subject, this.#lastId);
    this.#news.push({ id: this.#lastId, key: subject });
    return this.#lastId;
  }

  #drop(why: string): void {
    this.#dropped += 1;
    this.#lastFailure = why;
  }

  #send(message: ToHistoryThread, transfer: readonly ArrayBuffer[] = []): void {
    this.#worker.postMessage(message, transfer);
  }

  async #ask(question: HistoryThreadQuery): Promise<unknown> {
    if (this.#state === 'unusable' || this.#state === 'closed')
      throw new HistoryUnavailableError(this.#notice ?? 'there is no history file');
    if (this.#asked.size >= MAX_ASKED)
      throw new HistoryUnavailableError('too many queries are waiting for the history file');
    const id = ++this.#lastAsked;
    const answer = Promise.withResolvers<unknown>();
    this.#send({ kind: 'ask', id, question });
    this.#asked.set(id, answer);
    return await answer.promise;
  }

  #hear(message: FromHistoryThread): void {
    switch (message.kind) {
      case 'ready':
        for (const [key, id] of message.subjects) {
          this.#ids.set(key, id);
          this.#lastId = Math.max(this.#lastId, id);
        }
        this.#state = 'ready';
        if (message.notice !== null) this.#noteReplaced(message.notice);
        for (const frame of this.#early.splice(0)) this.put(frame);
        return;
      case 'taken':
        this.#waiting -= 1;
        if (message.failure === null) this.#lastFailure = null;
        else this.#drop(message.failure);
        if (message.notice !== null) this.#noteReplaced(message.notice);
        return;
      case 'unusable':
        return this.#give(message.why);
      case 'answer':
        this.#asked.get(message.id)?.resolve(message.answer);
        return void this.#asked.delete(message.id);
      case 'refusal':
        this.#asked.get(message.id)?.reject(new HistoryUnavailableError(message.why));
        return void this.#asked.delete(message.id);
      case 'closed':
        this.#state = 'closed';
    }
  }

  /** Gives up the file. From now on, history is kept in memory only. */
  #give(why: string): void {
    if (this.#state === 'closed' || this.#state === 'unusable') return;
    this.#state = 'unusable';
    this.#dropped += this.#early.splice(0).length;
    this.#lastFailure = why;
    this.#say(`History is kept in memory only: its file cannot be used (${why}).`);
    this.#refuseAll(why);
  }

  #refuseAll(why: string): void {
    for (const { reject } of this.#asked.values()) reject(new HistoryUnavailableError(why));
    this.#asked.clear();
  }

  #noteReplaced(notice: string): void {
    this.#say(notice);
    this.#replacements.tell();
  }

  #say(notice: string): void {
    this.#notice = notice;
    this.#onNotice(notice);
  }
}
