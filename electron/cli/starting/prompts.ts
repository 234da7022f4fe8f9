/** Passes questions of logins and sudo to the person at the terminal. */
import type { OperatorPrompt } from '../../contract/model/login.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { type OutputLines, labelledLines } from '../printing/lines.ts';
import { askUser, withPromptLock, printPromptLines } from './terminal.ts';

/** Runs until `signal` aborts. A question that was answered elsewhere or is no longer needed is withdrawn. */
export async function answerPrompts(client: EngineClient, signal: AbortSignal): Promise<void> {
  const asked = new Map<string, AbortController>();
  try {
    for await (const prompts of await client.prompts.watch(undefined, { signal })) {
      for (const [promptId, question] of asked) {
        if (!prompts.some((prompt) => prompt.promptId === promptId)) question.abort();
      }
      for (const prompt of prompts.filter(({ promptId }) => !asked.has(promptId))) {
        const question = new AbortController();
        asked.set(prompt.promptId, question);
        const wanted = AbortSignal.any([signal, question.signal]);
        // If the answer does not arrive, the engine's question ends by its own timeout.
        withPromptLock(() => answer(client, prompt, wanted)).catch(() => {});
      }
    }
  } finally {
    await withPromptLock(async () => {});
  }
}

async function answer(client: EngineClient, prompt: OperatorPrompt, signal: AbortSignal): Promise<void> {
  const answers = await answersTo(prompt, signal);
  const keep = answers !== null && prompt.canKeep && (await isToBeKept(signal));
  if (!signal.aborted) await client.prompts.answer({ promptId: prompt.promptId, answers, keep });
}

async function isToBeKept(signal: AbortSignal): Promise<boolean> {
  const kept = await askUser({ text: "Save it in this computer's keyring? [y/N] ", echo: true, signal });
  return /^y(es)?$/i.test(kept?.trim() ?? '');
}

/** null: the person declined. */
async function answersTo(prompt: OperatorPrompt, signal: AbortSignal): Promise<string[] | null> {
  if (signal.aborted) return null;
  if (prompt.wasWrong) printPromptLines('The answer was not accepted.');
  if (prompt.title !== '') printPromptLines(labelledLines(`${prompt.host}: `, prompt.title));
  const answers: string[] = [];
  for (const { text, echo } of prompt.fields) {
    const given = await askUser({ text: labelOf(prompt, text), echo, signal });
    if (given === null) return null;
    answers.push(given);
  }
  return answers;
}

function labelOf({ kind, host, about }: OperatorPrompt, text: string): OutputLines {
  if (kind === 'questions') return labelledLines(`${host}: `, text);
  // sudo may want the user's password, or root's.
  return kind === 'sudo' ? `[${about}] ${text} for sudo: ` : `${text} of ${about}: `;
}
