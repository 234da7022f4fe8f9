/** The body for each format of webhook. Chat tools refuse a message that is too long, so the last alerts are shortened. */
import type { WebhookFormat } from '../../shared/contract/services/alert-settings.ts';
import { escapeForChat, type AlertItem, type AlertSender, alertText, webhookBody } from './message.ts';

const DISCORD_CHARACTERS = 2000;
/** Google Chat takes 32,000 bytes, and Teams 28 KB with the card around the text. */
const CHAT_CHARACTERS = 4000;

type Form = (items: readonly AlertItem[], sender: AlertSender, receiver: string) => object;

export const webhookFormatters: Readonly<Record<WebhookFormat, Form>> = {
  alertmanager: webhookBody,
  discord: (items, sender) => ({
    content: textWithin(DISCORD_CHARACTERS, items, sender),
    allowed_mentions: { parse: [] },
  }),
  // Google Chat refuses any field that it does not know.
  'google-chat': (items, sender) => ({ text: textWithin(CHAT_CHARACTERS, items, sender) }),
  // A workflow takes any body, and posts only the attached cards.
  teams: (items, sender) => ({
    type: 'message',
    attachments: [
      {
        contentType: 'application/vnd.microsoft.card.adaptive',
        contentUrl: null,
        content: {
          $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
          type: 'AdaptiveCard',
          version: '1.2',
          body: textWithin(CHAT_CHARACTERS, items, sender).split('\n\n').flatMap(textBlocks),
        },
      },
    ],
  }),
};

/** A card does not break lines at a single newline. */
function textBlocks(paragraph: string) {
  return paragraph
    .split('\n')
    .map((text, at) => ({ type: 'TextBlock', text, wrap: true, spacing: at === 0 ? 'medium' : 'none' }));
}

/** Shortens the text, last alerts first: alerts lose their details, and then are replaced by a count. */
function textWithin(characters: number, items: readonly AlertItem[], sender: AlertSender): string {
  const shown = items.map(escapeForChat);
  const text = () => alertText(shown, sender, items.length - shown.length);
  while (text().length > characters && shown.length > 1) {
    const at = shown.findLastIndex(({ lines }) => lines.length > 0);
    const detailed = shown[at];
    if (at > 0 && detailed) shown[at] = { ...detailed, lines: [] };
    else shown.pop();
  }
  return text().slice(0, characters);
}
