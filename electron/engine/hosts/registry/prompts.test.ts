import { afterEach, expect, it } from 'vitest';
import { type EngineCaller, onBehalfOf, connectedCallers } from '../../state/computer/caller.ts';
import { asPerson } from '../../state/computer/person.ts';
import { PromptQueue } from './prompts.ts';

afterEach(() => connectedCallers.clear());

function arrives(traits: Partial<EngineCaller> = {}): EngineCaller {
  const caller = { isConsole: false, canAnswer: true, environment: {}, ...traits };
  connectedCallers.add(caller);
  return caller;
}

const ask = (prompts: PromptQueue, about: string) =>
  prompts.ask({ kind: 'sudo', about, host: 'db1', title: '', fields: [], wasWrong: false, canKeep: false });

async function seenBy(prompts: PromptQueue, caller: EngineCaller): Promise<string[]> {
  for await (const open of onBehalfOf(caller, () => prompts.watch(undefined))) return open.map(({ about }) => about);
  return [];
}

it('a CLI command sees the SSH login prompts that it or background work caused, and the app sees all prompts', async () => {
  const prompts = new PromptQueue();
  const [one, other, console] = [arrives(), arrives(), arrives({ isConsole: true })];
  void onBehalfOf(one, () => ask(prompts, 'one'));
  void ask(prompts, 'engine');
  expect(await seenBy(prompts, one)).toEqual(['one', 'engine']);
  expect(await seenBy(prompts, other)).toEqual(['engine']);
  expect(await seenBy(prompts, console)).toEqual(['one', 'engine']);
  prompts.close();
});

it("an SSH login prompt caused by a non-interactive CLI command is declined, not shown at another command's terminal", async () => {
  arrives();
  expect(await onBehalfOf(arrives({ canAnswer: false }), () => ask(new PromptQueue(), 'cron'))).toBeNull();
});

it('an SSH login prompt passes to another CLI command when its own exits, and is declined after the last command exits', async () => {
  const prompts = new PromptQueue();
  const [one, other] = [arrives(), arrives()];
  const leave = (caller: EngineCaller) => connectedCallers.delete(caller) && prompts.dismiss(caller);
  const answer = onBehalfOf(one, () => ask(prompts, 'one'));
  leave(one);
  expect(await seenBy(prompts, other)).toEqual(['one']);
  leave(other);
  expect(await answer).toBeNull();
});

it('an SSH login prompt that one admin caused is hidden from other admins until that admin disconnects', async () => {
  const prompts = new PromptQueue();
  const as = <T>(name: string, work: () => T) => asPerson({ name, role: 'admin' }, work);
  const [ofAnn, ofBob] = [
    await as('ann', () => prompts.watch(undefined)),
    await as('bob', () => prompts.watch(undefined)),
  ];
  await Promise.all([ofAnn.next(), ofBob.next()]);
  const answer = as('ann', () => ask(prompts, 'db1'));
  const [{ promptId }] = (await ofAnn.next()).value as [{ promptId: string }];
  expect((await ofBob.next()).value).toEqual([]);
  expect(await as('bob', () => prompts.answerOwn(promptId, null))).toBe(false);
  await ofAnn.return(undefined);
  expect((await ofBob.next()).value).toMatchObject([{ promptId }]);
  expect(await as('bob', () => prompts.answerOwn(promptId, { answers: ['x'], keep: false }))).toBe(true);
  expect(await answer).toMatchObject({ answers: ['x'] });
});
