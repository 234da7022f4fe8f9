import { expect, it, onTestFinished, vi } from 'vitest';
import type { ChangeKind } from '../../contract/change-kinds.ts';
import type { Risk } from '../../contract/changes/risks.ts';
import { requireConsent, type ConsentOptions, type ConsentRequest } from './consent.ts';
import { acceptRisks, type RiskOptions } from './risks.ts';

/** `answer` null: there is no terminal. */
const person = vi.hoisted(() => ({ answer: null as string | null, isStdoutRedirected: false }));
vi.mock('../printing/output.ts', () => ({
  isTerminal: () => !person.isStdoutRedirected,
  isShortForm: () => false,
  columnsOf: () => 80,
  print: () => {},
}));
vi.mock('../starting/terminal.ts', () => ({
  isAtTerminal: () => person.answer !== null,
  confirm: () => person.answer === 'yes',
  confirmName: (_: string, name: string) => person.answer === name,
}));

const names = ['a'];
const show = () => {};
const describeError = (error: Error) => `${error.constructor.name} ${error.message}`;

it.for<[ConsentRequest, ConsentOptions, string | null, RegExp]>([
  [{}, {}, null, /^UsageError.*--yes$/],
  [{ names }, {}, null, /^UsageError.*--confirm a$/],
  [{ names }, { confirm: 'a' }, null, /^runs/],
  [{ names }, { json: true }, 'a', /^runs/],
  [{ names }, {}, 'yes', /^Declined/],
  [{ by: ['allowCommands'] }, { yes: true }, null, /^UsageError.*--allow-commands$/],
  [{ show }, {}, 'yes', /^runs/],
  [{ show }, {}, null, /^OnlyShown.*--yes$/],
  [{ show }, { json: true }, 'yes', /^OnlyShown/],
  [{ show, lead: 'Nothing was adopted' }, {}, 'no', /^OnlyShown Nothing was adopted/],
])(
  "the CLI's confirmation of %j with the options %j and the typed answer %s ends as %s",
  async ([matter, given, answer, expected]) => {
    person.answer = answer;
    expect((await requireConsent(given, matter).catch(describeError)) ?? 'runs').toMatch(expected);
  },
);

it('the CLI requires --yes instead of prompting for confirmation if the preview of the change was redirected to a file', async () => {
  Object.assign(person, { answer: 'yes', isStdoutRedirected: true });
  onTestFinished(() => void (person.isStdoutRedirected = false));
  await expect(requireConsent({}, { show, needsStdout: true })).rejects.toThrow(/--yes$/);
});

/** "deletion:a" has a subject, and "loss?" is only possible. */
function riskOf(word: string): Risk {
  const [kind, subject] = word.replace('?', '').split(':') as [Risk['kind'], string?];
  return { kind, subject, text: 'Mind.', ...(word.endsWith('?') && { isPossible: true }) };
}
const PREVIEWED = new Set<ChangeKind>([
  'membersChange',
  'clusterApply',
  'clusterFileApply',
  'clusterRecover',
  'usersChange',
]);
const yes = true;

it.for<[ChangeKind, string, RiskOptions, string | null, RegExp]>([
  ['nodeStop', 'interruption', {}, null, /^accepts interruption$/],
  ['nodeStop', 'interruption', {}, 'no', /^Declined/],
  ['partition', 'interruption', {}, null, /^accepts interruption$/],
  ['kill', 'interruption', {}, null, /^UsageError.*--yes$/],
  ['nodeRestart', 'outage', { yes }, null, /^Declined Mind.*--accept-outage$/],
  ['nodeRestart', 'outage', { acceptOutage: true }, null, /^accepts outage$/],
  ['nodeRestart', 'outage', {}, 'yes', /^accepts outage$/],
  ['membersChange', 'outage deletion:a', {}, null, /^OnlyShown.*--accept-outage --yes$/],
  ['membersChange', 'outage deletion:a', {}, 'a', /^accepts outage deletion$/],
  ['membersChange', 'outage deletion:a', { yes }, null, /^Declined.*--accept-outage$/],
  ['membersChange', 'deletion:a', { confirm: 'a' }, null, /^OnlyShown.*--yes$/],
  ['clusterApply', 'consequence', { plan: 'abcd' }, null, /^accepts consequence$/],
  ['clusterApply', 'interruption', { plan: 'abcd' }, 'no', /^Declined/],
  ['clusterApply', 'outage', { plan: 'abcd' }, null, /^Declined.*--accept-outage$/],
  ['clusterApply', 'outage:upgrade', {}, 'yes', /^OnlyShown.*--accept-outage --yes$/],
  ['clusterApply', 'downgrade', { yes, confirm: 'a', plan: 'abcd' }, null, /^UsageError.*--allow-downgrade$/],
  ['clusterApply', 'downgrade', { yes, allowDowngrade: true }, null, /^accepts downgrade$/],
  ['clusterFileApply', 'deletion:a deletion:b', { yes, confirm: 'a' }, null, /^OnlyShown.*--confirm a,b$/],
  ['clusterFileApply', 'deletion:a deletion:b', { confirm: 'b, a' }, null, /^accepts deletion deletion$/],
  ['clusterFileApply', 'deletion:a deletion:b', {}, 'a', /^OnlyShown/],
  ['clusterRecover', 'deletion:a loss', {}, 'a', /^OnlyShown.*--accept-loss --confirm a$/],
  ['clusterRecover', 'deletion:a loss', { yes }, null, /^accepts deletion$/],
  ['clusterRecover', 'deletion:a loss', { yes, acceptLoss: true }, null, /^accepts deletion loss$/],
  ['clusterDestroy', 'deletion:a loss?', {}, 'a', /^accepts deletion$/],
  ['clusterDestroy', 'deletion:a loss?', { yes, acceptLoss: true }, null, /^accepts deletion loss$/],
  ['usersChange', 'lockout', { yes }, null, /^OnlyShown.*--refuse-clients$/],
  ['usersChange', 'lockout', { yes, refuseClients: true }, null, /^accepts lockout$/],
  ['certificatesRotate', 'lockout', { finish: true }, null, /^accepts lockout$/],
  ['certificatesRotate', 'lockout', { finish: true }, 'no', /^Declined/],
])(
  'confirming the change %s with the risks "%s", the options %j and the typed answer %s ends as %s',
  async ([kind, words, given, answer, expected]) => {
    person.answer = answer;
    const change = { kind, risks: words.split(' ').map(riskOf), show: PREVIEWED.has(kind) ? show : undefined };
    const describeAccepted = (risks: Risk[]) => `accepts ${risks.map((risk) => risk.kind).join(' ')}`;
    expect(await acceptRisks(given, change).then(describeAccepted, describeError)).toMatch(expected);
  },
);
