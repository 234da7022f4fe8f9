/** Where today's program differs from a release on purpose. CHANGELOG.md tells users. */
import type { RELEASES } from '../fixtures/released-bundle.ts';

interface Deliberate {
  readonly against: readonly (typeof RELEASES)[number][];
  readonly why: string;
  /** All that differs, for each call. */
  readonly calls: Readonly<Record<string, string>>;
}

const NOW_WRONG_USE = 'exit code 0 is 2; it fails';
const wrongUse = (kind: string) => `exit code 1 is 2; error.kind '${kind}' is 'usage'`;

export const deliberate: readonly Deliberate[] = [
  {
    against: ['72da461'],
    why: 'Since d98db04c, --yes confirms all that the preview shows, and `kv del` reads the revision itself.',
    calls: {
      'cluster move-node solo node-1 --data-dir {folder}/second --yes': 'exit code 1 is 0; it succeeds',
      'cluster remove-node orders host-4 --yes': 'exit code 1 is 0; it succeeds',
      'kv del spare --confirm spare': 'exit code 2 is 0',
    },
  },
  {
    against: ['72da461'],
    why: 'Since d98db04c, all wrong use has exit code 2, also where the engine used to find it.',
    calls: {
      'host add x --alias spare --via a;b': 'exit code 1 is 2',
      'history prometheus not-an-address': 'exit code 1 is 2',
      'cluster configure solo --heartbeat 500 --election-timeout 100': 'exit code 1 is 2',
      'cluster adopt': wrongUse('badInput'),
      'fault heal everything': wrongUse('badInput'),
      'fault heal f-00000000': wrongUse('refused'),
      'cluster replace-node orders node-3 host-4 --yes --confirm node-2': wrongUse('notConfirmed'),
      'history export --out nowhere/history.om': "exit code 1 is 2; error.kind 'internal' is 'usage'",
    },
  },
  {
    against: ['72da461'],
    why: 'Guards of d98db04c: an empty value, a wrong name or a malformed fingerprint was ignored.',
    calls: {
      "host list --state ''": NOW_WRONG_USE,
      'lab down --confirm wrong': NOW_WRONG_USE,
      'host trust host-4 --fingerprint nonsense': NOW_WRONG_USE,
    },
  },
  {
    against: ['72da461'],
    why: 'Since d98db04c, --json also applies to the help and the version.',
    calls: { '--help': 'text is JSON', '--version': 'text is JSON' },
  },
  {
    against: ['d98db04c'],
    why: 'These succeeded with 72da461, and only d98db04c refused them.',
    calls: {
      'kv list --cluster payments --cluster orders': 'exit code 2 is 0; it succeeds',
      'history query host-1 --metric cpuRatio --from 2026': 'exit code 2 is 0; it succeeds',
      'history export --from 10s': 'exit code 2 is 0; JSON is text',
    },
  },
  {
    against: ['72da461', 'd98db04c'],
    why: 'An option that would be dropped in silence is refused.',
    calls: {
      'cluster plan orders --peer-port 12380': 'exit code 0 is 64; it fails',
      'history query host-1 --metric cpuRatio,misspelt': NOW_WRONG_USE,
    },
  },
  {
    against: ['ca067ff4'],
    why: 'The schema accepts more: addresses with names, and recipients as one text. Missing receivers no longer mean none.',
    calls: {
      'cluster file --schema':
        'schema.properties.alerts.properties.receivers.default is missing; schema.properties.alerts.properties.receivers.items.properties.mail.type is missing; schema.properties.alerts.properties.receivers.items.properties.mail.items is missing; schema.properties.alerts.properties.receivers.items.properties.from.pattern is missing',
    },
  },
];
