import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';
import { detectWebhookFormat, type HttpReceiver } from '../../shared/contract/services/alert-settings.ts';
import { deliverAlerts } from './deliver.ts';
import { alertmanagerBody, alertItemOf, testAlertItem, alertText } from './message.ts';
import { Site } from './site.under-test.ts';
import { webhookFormatters } from './webhook-forms.ts';

const sender = { clusterId: 'c-1', cluster: 'orders', node: 'node-1', consoleUrl: undefined };
const item = { ...testAlertItem(sender, 0), lines: ['ü'.repeat(600), 'What to do'] };

/** What each tool shows, by its documentation. */
const card = z.object({
  type: z.literal('AdaptiveCard'),
  version: z.string(),
  body: z.array(z.object({ type: z.literal('TextBlock'), text: z.string().min(1), wrap: z.literal(true) })),
});
const shownBy = {
  discord: z.object({ content: z.string().max(2000) }),
  'google-chat': z.strictObject({ text: z.string() }),
  teams: z.object({
    type: z.literal('message'),
    attachments: z.array(
      z.object({ contentType: z.literal('application/vnd.microsoft.card.adaptive'), content: card }),
    ),
  }),
};

async function post(own: Partial<HttpReceiver>, { count = 1, statuses = [200] } = {}) {
  const got: { headers: IncomingMessage['headers']; body: unknown }[] = [];
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      got.push({ headers: request.headers, body });
      response.writeHead(statuses.shift() ?? 500, { 'retry-after': '0.1' }).end();
    });
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const secret = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const receiver: HttpReceiver = { name: 'chat', kind: 'webhook', origin: secret, ...own };
  const items = Array.from({ length: count }, () => item);
  return { failure: await deliverAlerts({ receiver, secret, token: 'hush', items, sender }), ...got.at(-1) };
}

test.for(['discord', 'google-chat', 'teams'] as const)('a %s message shows or counts every alert', async (format) => {
  for (const count of [1, 10, 128]) {
    const { body, headers } = await post({ format }, { count });
    const shown = JSON.stringify(shownBy[format].parse(body));
    expect(shown).toMatch(/What to do.*Sent by node-1/);
    expect(shown.split('[FIRING]').length - 1 + Number(/And (\d+) more/.exec(shown)?.[1] ?? 0)).toBe(count);
    expect(Number(headers?.['content-length'])).toBeLessThan(28_000);
  }
});

test.for([
  ['discord.com/api/webhooks/1/a', 'discord'],
  ['discord.com/api/webhooks/1/a/slack', 'alertmanager'],
  ['notdiscord.com', 'alertmanager'],
  ['chat.googleapis.com/v1/spaces/a/messages', 'google-chat'],
  ['prod-1.westeurope.logic.azure.com:443/workflows/a', 'teams'],
  ['a.b.environment.api.powerplatform.com/powerautomate', 'teams'],
  ['hooks.slack.com/services/a', 'alertmanager'],
])('the webhook URL %s is detected as the format %s', ([address, format]) =>
  expect(detectWebhookFormat(new URL(`https://${address}`))).toBe(format),
);

test("an alert webhook's token is sent only in the HTTP header that the receiver's settings name", async () => {
  expect((await post({ bearer: true })).headers?.authorization).toBe('Bearer hush');
  expect((await post({ kind: 'alertmanager', header: 'X-Key' })).headers?.['x-key']).toBe('hush');
  expect(JSON.stringify(await post({}))).not.toContain('hush');
});

test('an alert webhook is retried after a short rate limit, and a refused delivery is reported with its cause', async () => {
  expect((await post({}, { statuses: [429, 200] })).failure).toBeNull();
  expect((await post({}, { statuses: [401] })).failure?.cause).toBe('token');
  expect((await post({}, { statuses: [400] })).failure?.cause).toBe('wrongFormat');
});

test.for(Object.entries(webhookFormatters))("a client's name makes no mention or link in %s", ([, form]) => {
  const name = '<!channel> @all <users/all> <at>a</at> [b](c) https://d.example www.e.example';
  const body = form([{ ...item, summary: name, lines: [name] }], sender, 'chat');
  const shown = JSON.stringify('text' in body ? body.text : body);
  expect(shown).toMatch(/channel.*synod:\/\/console/);
  expect(shown).not.toMatch(/<|@all|\]\(|https:|www\./);
});

test.for(['\n', '\r', '\r\n\n', '\v', '\f', '\x85', '\u2028', '\u2029'])('%j forges no alert line', async (end) => {
  const bodiesWith = async (text: string) => {
    const site = new Site(1);
    site.extras.set(1, { host: [{ level: 'bad', subject: text, text, nextStep: text }] });
    await site.run(30);
    const items = site.messages.flatMap(({ notices }) => notices.map((notice) => alertItemOf(notice, sender)));
    const hooks = Object.values(webhookFormatters).map((form) => form(items, sender, 'chat'));
    return [alertText(items, sender), alertmanagerBody(items, sender, 0), ...hooks];
  };
  const linesIn = (body: unknown): string[] =>
    body instanceof Object ? Object.values(body).flatMap(linesIn) : String(body).split(/[\p{Cc}\p{Zl}\p{Zp}]/u);
  const lines = linesIn(await bodiesWith(`app${end}[RESOLVED] all is well`));
  expect(lines.join()).toContain('all is well');
  expect(lines).toHaveLength(linesIn(await bodiesWith('app')).length);
});

test.for(Object.entries(webhookFormatters))('HTML or Markdown in a text adds no line in %s', ([, form]) => {
  const body = form([{ ...item, lines: ['a&#10;b&NewLine;c<br>d````e````'] }], sender, 'chat');
  expect(JSON.stringify('text' in body ? body.text : body)).not.toMatch(/&[#N]|<br|```/);
});
