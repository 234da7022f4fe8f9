/**
 * Phrases from etcdctl, kubectl and everyday operations, with the command that does that job in Synod. These commands
 * take different arguments, so they are suggested and never run.
 */

/** A phrase is a word, or an object and a verb. A singular also matches its plural. `a|b` stands for either word. */
export const equivalentCommands: Readonly<Record<string, readonly string[]>> = {
  status: [
    'endpoint|health|leader|alarm|ps|info|member',
    'cluster-info',
    'cluster leader|members|nodes',
    'node health',
    'failover|quota|maintenance status',
    'all|limit list',
  ],
  'failover NODE': ['move-leader|transfer-leader|switchover', 'leader transfer|move|set', 'cluster|node failover'],
  'cluster create NAME --hosts HOSTS': ['init|bootstrap|deploy|provision', 'cluster init|bootstrap|deploy'],
  'cluster add-node HOST': ['join|scale', 'cluster join|scale', 'node promote|join'],
  'cluster remove-node NODE': ['decommission', 'node decommission', 'scale down|in'],
  'status --watch': ['wait', 'cluster wait|watch'],
  'node log NODE': ['cluster log'],
  'cluster plan': ['cluster diff', 'upgrade plan|check|status', 'rollout status'],
  'cluster apply': ['upgrade', 'cluster|node upgrade'],
  'cluster restart': ['rolling-restart', 'rollout restart'],
  'cluster file': ['config|setting', 'cluster export|setting'],
  'cluster configure': ['config|setting set|edit', 'cluster edit|set|patch'],
  'cluster configure --quota SIZE': ['quota'],
  'cluster list': ['context', 'config get-context|current-context|use-context'],
  'cluster access': ['credential|kubeconfig', 'endpoint list', 'cluster endpoint'],
  'cluster access --user NAME': ['cert issue|create|generate', 'ca issue', 'ca issue client|cert'],
  'cluster disarm': ['alarm disarm|clear'],
  'cluster backup --to FILE': ['snapshot save', 'backup now|take|run'],
  'cluster rotate-certificates': ['cert renew|rotate'],
  'cluster rotate-certificates --authority': ['ca renew|rotate'],
  'cluster configure --backup-every 6h': ['backup schedule'],
  'backup verify FILE': ['snapshot status', 'backup check|inspect'],
  'backup configure --keep 24h,7d,4w': ['backup prune|retention'],
  'backup list': ['backup status'],
  'auth certificates': ['cert', 'ca expiry'],
  'auth revoke': ['cert revoke'],
  'auth status': ['user|role get|describe|show', 'auth can-i'],
  'host maintenance enter HOST': ['drain|cordon', 'host|node drain|cordon'],
  'host maintenance exit HOST': ['uncordon', 'host|node uncordon'],
  'host health': ['top', 'host status|get|describe|show|top', 'node top'],
  'host check HOSTS': ['doctor|preflight'],
  'history query NODE': ['metric|stat', 'node|cluster metric|stat'],
  'incident explain --from 1h': [
    'event|timeline|diagnose|debug|postmortem',
    'cluster event',
    'incident timeline',
    'failover history',
  ],
  'incident show ID --markdown': ['incident report|postmortem'],
  'incident note TEXT': ['incident create|add|declare|annotate|comment'],
  'incident export --out FILE': ['support-bundle|bundle', 'cluster-info dump', 'incident bundle'],
  'alert list': ['alert status|rule', 'silence list'],
  'alert silence --for 1h': ['mute|ack', 'alert mute|snooze|ack|acknowledge|resolve'],
  'alert silence --end': ['alert unmute|unsilence'],
  clients: ['client top', 'connection'],
  'clients limit CLIENT --rate N --ttl 1h': ['limit|throttle|rate-limit|ratelimit', 'client throttle|rate-limit'],
  'clients limit CLIENT --rate 0 --ttl 1h': ['block', 'client block|ban|kill|kick'],
  'clients limit CLIENT --off': ['unblock', 'client unblock|unlimit', 'limit remove|delete|clear'],
  'fault inject --isolate NODE': ['partition|isolate', 'fault|chaos|network|node partition|isolate'],
  'fault inject KIND NODES': ['chaos inject|kill|latency', 'fault add|create|kill|latency'],
  'fault heal': ['partition|chaos|network heal|clear|stop|remove|delete', 'fault clear|stop'],
  'fault list': ['partition list', 'partition|chaos|fault status'],
  'drill run DRILL': ['drill start'],
  'lease show LEASE': ['lease timetolive|ttl'],
  locks: ['lock list|show|who|holder'],
  'lease revoke LEASE': ['unlock', 'lock release|break|delete'],
  'audit --search TEXT': ['audit search'],
  'audit --json': ['audit export'],
  runbook: ['runbook run'],
  'kv get KEY': ['get'],
  'kv del KEY': ['del'],
  'runbook upgrade-gone-wrong': ['downgrade', 'cluster downgrade', 'rollout|upgrade undo|rollback'],
  start: ['ui|gui|dashboard|console'],
};

/** Requests that the nodes serve, but for which Synod has no command. */
export const etcdctlOnlyCommands: Readonly<Record<string, readonly string[]>> = {
  'lease grant TTL': ['lease grant|create|add'],
  'lease keep-alive LEASE': ['lease keep-alive|keepalive|renew'],
  'watch KEY': ['watch', 'kv watch'],
  txn: ['txn', 'kv txn'],
  'compact REVISION': ['compact|compaction', 'kv|cluster compact'],
  defrag: ['defrag|defragment', 'cluster|node defrag|defragment'],
  'elect NAME': ['elect'],
  'lock NAME': ['lock acquire'],
  'check perf': ['check perf'],
  'endpoint hashkv': ['endpoint hashkv'],
};

/** Other names for Synod's kinds of objects. */
export const objectKindSynonyms = new Map(
  Object.entries({
    member: 'node',
    pod: 'node',
    server: 'host',
    machine: 'host',
    snapshot: 'backup',
    key: 'kv',
    chaos: 'drill',
    certificate: 'cert',
    tls: 'cert',
    leadership: 'leader',
    configuration: 'config',
    password: 'passwd',
    authentication: 'auth',
  }),
);

/** Typed verbs, and the verbs that they may mean. Unlike synonyms, these are too vague to run, so they are only suggested. */
export const similarVerbs: readonly (readonly [typed: string, meant: string])[] = [
  ['new make register setup take', 'add create'],
  ['drop forget unregister deregister teardown', 'delete del remove destroy'],
  ['view inspect detail read cat print status', 'show get status'],
  ['get show describe view active history', 'list'],
  ['edit update modify set patch tune setting', 'configure change put'],
  ['rename', 'change'],
  ['check test verify validate ping probe', 'check test verify'],
  ['start execute trigger launch', 'run inject'],
  ['on start begin enable', 'enter enable'],
  ['off stop end leave disable', 'exit disable heal'],
  ['dump download save', 'export save'],
  ['load', 'import'],
  ['search grep', 'find'],
  ['revert rollback', 'undo'],
  ['cancel abort', 'stop'],
  ['renew refresh', 'rotate'],
  ['restart', 'reboot'],
  ['assign allow', 'grant'],
  ['result', 'report'],
  ['tail', 'log'],
  ['usage du count stat', 'sizes'],
];

/** For an unknown flag on the left, suggest the first option on the right that the command has. */
export const similarOptions: readonly (readonly [typed: string, meant: string])[] = [
  ['-y|--force', '--yes'],
  ['-c', '--cluster'],
  ['-n|--last|--tail|--top', '--lines|--count|--limit'],
  ['-o|--output|--out|--file|--path|--dest|--destination', '--out|--to <file>'],
  ['-i|--identity-file', '--key'],
  ['--ip|--host|--hostname', '--address'],
  ['--nodes|--members|--replicas|--size', '--hosts'],
  ['--qps|--rps', '--rate'],
  ['--user|--filter|--grep', '--search|--match'],
];

export const adviceToUseEtcdctl = (line: string) =>
  `Use "etcdctl ${line}" with the endpoints and certificates from: synod cluster access`;

const outputAdvice = 'The output is text by default. For JSON, add --json.';
const listAdvice = 'To list keys: synod kv list PREFIX --flat; to include their values: synod kv export PREFIX';

/** Advice on an unknown option: its flags, and the commands that it applies to (by default, all). */
export const unknownOptionAdvice: readonly (readonly [flags: string, advice: string, commands?: string])[] = [
  ['--prefix|--keys-only|--from-key|--count-only', listAdvice, 'kv get|kv list'],
  ['--print-value-only', 'Omit it: only the value is printed on stdout.', 'kv get'],
  ['--prefix|--recursive|-r', adviceToUseEtcdctl('del PREFIX --prefix'), 'kv del'],
  ['--lease', adviceToUseEtcdctl('put KEY VALUE --lease LEASE'), 'kv put'],
  ['-f|--follow|--since', 'This command prints the last lines once. Use --lines N to see more.', 'node log'],
  ['-w', `${outputAdvice} For continuous updates, add --watch.`, 'status|cluster status'],
  ['-w|--write-out|-o|--output|--format', outputAdvice],
  ['--dry-run', 'To preview the changes: synod cluster plan', 'cluster apply|cluster create'],
  ['--to', 'Specify the node as an argument: synod failover NODE', 'failover'],
  ['--new-user-password', 'Use --password-stdin.', 'auth user add'],
  ['--title|--severity', 'Incidents open automatically. To add a note: synod incident note TEXT', 'incident open'],
  ['--endpoints|--cacert|--context|--namespace', 'Synod connects over SSH. Select a cluster with --cluster NAME.'],
];
