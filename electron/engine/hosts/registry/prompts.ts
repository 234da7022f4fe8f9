/**
 * Questions to the person at the console: passphrases, passwords and one-time codes. A shell shows the open prompts
 * and answers them. A question goes to the command that caused it and to all consoles; one that no command caused goes
 * to everybody. A question that an admin's browser caused goes only to that person, for as long as they watch. If nobody
 * is there, the login fails with what was missing. The answers are not kept here.
 */
import { randomUUID } from 'node:crypto';
import type { OperatorPrompt } from '../../../contract/model/login.ts';
import { streamLatestValues } from '../../state/basics/latest.ts';
import { type EngineCaller, currentCaller, connectedCallers } from '../../state/computer/caller.ts';
import { currentPerson } from '../../state/computer/person.ts';

export type PromptQuestion = Omit<OperatorPrompt, 'promptId'>;

export interface PromptAnswer {
  /** One answer per field. */
  readonly answers: readonly string[];
  /** The person wants to store it in the system's store for secrets. */
  readonly keep: boolean;
}

/** How long to wait for an answer, in milliseconds. */
const PATIENCE_MS = 180_000;

interface Open {
  readonly prompt: OperatorPrompt;
  /** null: anybody may answer. */
  asker: EngineCaller | null;
  /** The name of the person whose console caused the question. null: a command or the engine did, or several people. */
  person: string | null;
  readonly answer: PromiseWithResolvers<PromptAnswer | null>;
}

interface Watcher {
  readonly caller: EngineCaller | null;
  readonly person: string | null;
}

const currentWatcher = (): Watcher => ({ caller: currentCaller(), person: currentPerson()?.name ?? null });

const sees = (watcher: EngineCaller | null, asker: EngineCaller | null): boolean =>
  asker === null || watcher === null || watcher === asker || watcher.isConsole;

export class PromptQueue {
  readonly #open = new Map<string, Open>();
  readonly #watchers = new Map<() => void, Watcher>();
  #isClosed = false;

  /** null: declined, nobody to ask, or no answer in time. If the same question is already open, shares its answer. */
  async ask(question: PromptQuestion): Promise<PromptAnswer | null> {
    const asker = currentCaller();
    const person = asker?.isConsole === false ? null : currentWatcher().person;
    if (this.#isClosed || !this.#isHeard(asker)) return null;
    const isSame = ({ prompt }: Open): boolean => prompt.kind === question.kind && prompt.about === question.about;
    const present = [...this.#open.values()].find((open) => question.kind !== 'questions' && isSame(open));
    if (present !== undefined) {
      if (present.asker !== asker || present.person !== person) {
        if (present.asker !== asker) present.asker = null;
        if (present.person !== person) present.person = null;
        this.#changed();
      }
      return await present.answer.promise;
    }
    const prompt = { ...question, promptId: randomUUID() };
    const answer = Promise.withResolvers<PromptAnswer | null>();
    const timer = setTimeout(() => this.answer(prompt.promptId, null), PATIENCE_MS);
    timer.unref();
    this.#open.set(prompt.promptId, { prompt, asker, person, answer });
    this.#changed();
    return await answer.promise.finally(() => clearTimeout(timer));
  }

  isAsking(): boolean {
    return this.#open.size > 0;
  }

  /** Like `answer`, for a call. Another person's prompt counts as not open. */
  answerOwn(promptId: string, answer: PromptAnswer | null): boolean {
    const open = this.#open.get(promptId);
    return open !== undefined && this.#isFor(currentWatcher(), open) && this.answer(promptId, answer);
  }

  #isFor(watcher: Watcher, { person }: Open): boolean {
    const isWatching = this.#watchers.values().some((one) => one.person === person);
    return person === null || watcher.person === person || !isWatching;
  }

  /** Returns false if the prompt is not open. `answer` null: the person declines. */
  answer(promptId: string, answer: PromptAnswer | null): boolean {
    const open = this.#open.get(promptId);
    if (open === undefined) return false;
    this.#open.delete(promptId);
    open.answer.resolve(answer);
    this.#changed();
    return true;
  }

  /** The open prompts, now and after each change. When the last watcher leaves, open prompts are declined. */
  watch(signal: AbortSignal | undefined): AsyncGenerator<OperatorPrompt[]> {
    // Capture the caller now, because a generator runs in the context of whoever reads it.
    const by = currentWatcher();
    const isShown = (open: Open) => sees(by.caller, open.asker) && this.#isFor(by, open);
    return streamLatestValues({
      read: () => [...this.#open.values()].filter(isShown).map(({ prompt }) => prompt),
      subscribe: (watcher) => {
        this.#watchers.set(watcher, by);
        return () => {
          this.#watchers.delete(watcher);
          this.#declineUnheard();
          this.#changed();
        };
      },
      signal,
    });
  }

  /** The caller has left. Others may wait for the same login, so its questions go to them. */
  dismiss(caller: EngineCaller): void {
    for (const [watcher, of] of this.#watchers) if (of.caller === caller) this.#watchers.delete(watcher);
    for (const open of this.#open.values()) if (open.asker === caller) open.asker = null;
    this.#declineUnheard();
    this.#changed();
  }

  /**
   * True if somebody can answer this asker's prompts. A caller that can answer counts even before it watches the
   * prompts, because logins begin as soon as it connects.
   */
  #isHeard(asker: EngineCaller | null): boolean {
    const watching = this.#watchers.values().map(({ caller }) => caller);
    const listeners = [...watching, ...[...connectedCallers].filter(({ canAnswer }) => canAnswer)];
    return listeners.some((listener) => sees(listener, asker));
  }

  #declineUnheard(): void {
    for (const [promptId, { asker }] of this.#open) if (!this.#isHeard(asker)) this.answer(promptId, null);
  }

  /** Declines all open prompts, and later ones. */
  close(): void {
    this.#isClosed = true;
    for (const promptId of this.#open.keys()) this.answer(promptId, null);
  }

  #changed(): void {
    for (const watcher of this.#watchers.keys()) watcher();
  }
}
