import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { AgentOutbox } from './outbox.ts';

const reply = (result: unknown) => ({ kind: 'reply', id: 1, ok: true, result }) as const;
const events = { kind: 'nodeEvents', nodeId: 'n-aaaaaaaa', boot: 1, events: [] } as const;

it("the host agent's output queue drops and counts metrics and events while its channel is congested, until that drains", async () => {
  const channel = new PassThrough();
  const outbox = new AgentOutbox(channel);
  outbox.send(reply('x'.repeat(600_000)));
  expect(outbox.congested).toBe(true);
  expect(outbox.offer({ ...events, events: [] })).toBe(false);
  expect(outbox.takeDropped()).toBe(1);
  outbox.send(reply('still'));
  const drained = once(channel, 'drain');
  channel.resume();
  await drained;
  expect(outbox.congested).toBe(false);
  expect(outbox.offer({ ...events, events: [] })).toBe(true);
  expect(outbox.takeDropped()).toBe(0);
});

it("the host agent's output queue replaces a reply above the size limit with an error", () => {
  const channel = new PassThrough();
  new AgentOutbox(channel).send(reply('x'.repeat(1 << 20)));
  expect(JSON.parse(String(channel.read()))).toMatchObject({ id: 1, ok: false, error: { kind: 'failed' } });
});
