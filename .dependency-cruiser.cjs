/** Who may import whom: ARCHITECTURE.md, "Layers". */
const forbid = (name, from, to, comment) => ({ name, severity: 'error', comment, from, to });
const tests = '\\.test\\.tsx?$';
/** Of the engine; computed from what is given, without input or output. */
const pure =
  '^electron/engine/((monitoring/status|changes/install/plan|migrations|.+/pure)/|incidents/causes/(?!causes[.]ts))';

/**
 * One order of the folders below `root`, from top to bottom, types included; above them all are the files that lie flat in `root` and put
 * the parts together.
 */
function strictOrder(name, root, folders) {
  const within = (some) => `^${root}/(${some.join('|')})/`;
  const rules = folders.map((folder, at) =>
    forbid(
      `${name}: ${folder}`,
      { path: within([folder]), pathNot: tests },
      { path: [`^${root}/[^/]+$`, ...(at === 0 ? [] : [within(folders.slice(0, at))])] },
      "A folder imports only folders below it in this file's list, types included.",
    ),
  );
  const complete = forbid(
    `${name}-is-complete`,
    { path: `^${root}/.+/`, pathNot: within(folders) },
    {},
    'Give a new folder its place in the order.',
  );
  return [...rules, complete];
}

const engineOrder = ['drills', 'incidents', 'keys', 'changes', 'backups', 'monitoring', 'hosts', 'state'];

/** The order within each part of the engine, and within its folders that have several of their own. */
const ordersWithin = {
  drills: ['what-if', 'library', 'run', 'report', 'application', 'probe', 'file', 'checker'],
  incidents: ['bundles', 'tracking', 'causes'],
  keys: ['users', 'kv'],
  changes: [
    'cluster-file',
    'pairs',
    'hosts',
    'standby',
    'clusters',
    'members',
    'generations',
    'certificates',
    'install/cluster',
    'sharing/adoption',
    'sharing/record',
    'install/host',
    'install/plan',
    'actions',
    'runner',
  ],
  'changes/hosts': ['maintenance', 'checks', 'lab', 'address'],
  'changes/generations': ['restore', 'recover', 'steps', 'data-folders'],
  'changes/hosts/checks': ['pure', 'probes'],
  monitoring: ['clients', 'recordings', 'journal', 'acceptors', 'health', 'live', 'faults', 'telemetry', 'status'],
  'monitoring/telemetry': ['store', 'prometheus', 'rings'],
  hosts: ['terminals', 'inventory', 'port', 'registry', 'agents', 'lab', 'etcd', 'ssh'],
  'hosts/ssh': ['openssh', 'ssh2', 'keys', 'config', 'basics'],
  state: ['certificates', 'people', 'audit', 'operations', 'store', 'yaml', 'failures', 'computer', 'basics'],
};

const cliOrder = ['commands', 'demo', 'completion', 'window', 'running', 'parsing', 'starting', 'printing'];

const nodeOrder = ['main', 'programs', 'services', 'server', 'monitoring', 'kv', 'storage', 'paxos', 'shared'];

const nodeOrdersWithin = {
  programs: ['simulator', 'maintenance', 'agent', 'supervisor', 'inspect'],
  services: ['alerts', 'backups', 'standby'],
  server: [
    'admin',
    'warm-up',
    'clients',
    'loop',
    'startup',
    'state',
    'members',
    'events',
    'telemetry',
    'process',
    'peer',
    'api',
    'net',
  ],
  'server/api': ['services', 'limits', 'accounting', 'identity', 'transport', 'backend'],
  'server/api/services': ['administration', 'health', 'watch', 'lock', 'lease', 'kv', 'inspection', 'basics'],
  'server/api/transport': ['http', 'grpc', 'http2'],
  monitoring: ['hardware', 'changes', 'growth', 'recorder', 'metrics'],
  shared: ['migrations', 'judgement', 'formats', 'contract', 'basics'],
  'shared/contract': ['calls', 'services', 'faults', 'clients', 'cluster', 'host', 'common', 'etcd'],
};

const appOrder = [
  'shell',
  'screens',
  'terminal',
  'journal',
  'charts',
  'dialogs',
  'changes',
  'live',
  'ui',
  'words',
  'route',
  'state',
];

module.exports = {
  forbidden: [
    forbid('no-cycles', {}, { circular: true }, 'A cycle hides which part knows which.'),
    forbid(
      'app-sees-only-contracts-and-shared',
      { path: '^app/' },
      { path: '^(electron/(?!(contract|shared)/)|cluster-node/(?!shared/contract/)|test/)' },
      'The renderer runs in a browser sandbox.',
    ),
    forbid(
      'contract-imports-contract',
      { path: '^electron/contract/', pathNot: tests },
      { path: '^(app|electron|test|cluster-node)/', pathNot: '^(electron|cluster-node/shared)/contract/' },
      'Contracts stand below everything.',
    ),
    forbid(
      'shared-imports-contract',
      { path: '^electron/shared/', pathNot: tests },
      {
        path: '^(app|electron|test|cluster-node)/',
        pathNot: '^(electron/(contract|shared)|cluster-node/shared/contract)/',
      },
      'The console, the command line and the engine all import it.',
    ),
    forbid(
      'contract-imports-schemas-only',
      { path: '^(electron/(contract|shared)|cluster-node/shared)/', pathNot: tests },
      { dependencyTypes: ['npm', 'core'], pathNot: 'node_modules/(zod|@orpc/contract|@bufbuild/protobuf)/' },
      'A schema library and nothing else.',
    ),
    forbid(
      'only-desktop-knows-electron',
      { pathNot: '^electron/desktop/' },
      { path: '^(electron$|node_modules/electron/)' },
      'The engine is plain Node.',
    ),
    forbid(
      'engine-knows-no-shell',
      { path: '^electron/engine/', pathNot: tests },
      { path: '^(electron/(desktop|serve|cli)|app|test)/' },
      'Shells stand over the engine.',
    ),
    forbid(
      'engine-sees-node-contract-only',
      { path: '^electron/', pathNot: [tests, '^electron/simulator/'] },
      { path: '^cluster-node/(?!shared/)' },
      'The node is shipped, not linked: the engine imports only its `shared` part, which does no input or output.',
    ),
    forbid(
      'simulator-sees-simulated-nodes-only',
      { path: '^electron/simulator/', pathNot: tests },
      {
        path: [
          '^cluster-node/(?!(programs/simulator|shared/(contract|basics))/)',
          '^electron/(?!(simulator|engine|shared|contract)/)',
        ],
      },
      'The simulator plays drills of the engine on simulated nodes.',
    ),
    forbid(
      'simulator-is-a-program',
      { pathNot: [tests, 'under-test', '^(electron|cluster-node/programs)/simulator/', '^test/'] },
      { path: '^(electron|cluster-node/programs)/simulator/' },
      'The engine starts the simulator; neither it nor the node links it.',
    ),
    forbid(
      'pure-imports-pure',
      { path: pure, pathNot: tests },
      { path: ['^electron/engine/', 'node_modules/(?!zod/|diff/)'], pathNot: pure, dependencyTypesNot: ['type-only'] },
      'Pure code computes from what it is given.',
    ),
    forbid(
      'pure-does-no-io',
      { path: pure, pathNot: tests },
      { dependencyTypes: ['core'] },
      'Pure code computes from what it is given.',
    ),
    forbid(
      'claims-come-from-changes',
      { path: '^electron/', pathNot: '/changes/clusters/clusters\\.ts$' },
      { path: '/changes/sharing/record/claim\\.ts$', dependencyTypesNot: ['type-only'] },
      'Only the runner gets a claim: so there is a lock, an entry in the audit, and an end on record.',
    ),
    forbid(
      'changes-use-the-port',
      { path: '^electron/engine/(keys|backups|changes)/(?!hosts/checks/)', pathNot: tests },
      { path: '^electron/engine/hosts/ssh/(elevation|connection|command-run|pool)\\.ts$' },
      'A change reaches hosts only through `HostAccess`, so the simulated fleet can run it.',
    ),
    forbid(
      'core-is-pure',
      { path: '^cluster-node/paxos/', pathNot: tests },
      { path: '.*', pathNot: '^cluster-node/(paxos|shared/(contract|basics))/' },
      'No clock, no timer, no randomness, no Node in the core.',
    ),
    forbid(
      'product-knows-no-test-code',
      { path: '^(app|electron|cluster-node)/', pathNot: [tests, 'under-test'] },
      { path: ['^test/', tests, 'under-test'] },
      'What stands in for the world in tests is not shipped.',
    ),
    forbid(
      'log-does-no-io',
      { path: '^cluster-node/storage/log/', pathNot: tests },
      {
        path: '.*',
        pathNot: [
          '^cluster-node/(storage/log|shared/(contract|basics))/',
          '^cluster-node/paxos/interface\\.ts$',
          '^(node:)?zlib$',
        ],
      },
      'The log is planned and recovered without input or output; of Node it uses a checksum.',
    ),
    forbid(
      'transport-counts-nothing',
      { path: '^cluster-node/server/api/transport/', pathNot: tests },
      { path: '^cluster-node/monitoring/' },
      'The transport reaches identity, limits and accounting only through `CallStages`.',
    ),
    ...strictOrder('app-order', 'app', appOrder),
    ...strictOrder('node-order', 'cluster-node', nodeOrder),
    ...Object.entries(nodeOrdersWithin).flatMap(([folder, order]) =>
      strictOrder(`${folder}-order-in-node`, `cluster-node/${folder}`, order),
    ),
    ...strictOrder('cli-order', 'electron/cli', cliOrder),
    ...strictOrder('contract-order', 'electron/contract', [...engineOrder, 'model', 'basics', 'migrations']),
    // `migrations` is at the bottom, but has its own rule, which allows types from above.
    ...strictOrder('engine-order', 'electron/engine', [...engineOrder, 'migrations']).filter(
      ({ name }) => name !== 'engine-order: migrations',
    ),
    forbid(
      'engine-order: migrations',
      { path: '^electron/engine/migrations/', pathNot: tests },
      { path: '^electron/(?!(contract|engine/migrations)/)', dependencyTypesNot: ['type-only'] },
      "Every part may import a migration. A migration returns a part's type, but runs none of its code.",
    ),
    ...Object.entries(ordersWithin).flatMap(([folder, order]) =>
      strictOrder(`${folder}-order`, `electron/engine/${folder}`, order),
    ),
    forbid(
      'node-knows-nothing-above',
      { path: '^cluster-node/', pathNot: tests },
      { path: '^(app|electron|test)/' },
      'The node runs alone on a host.',
    ),
    forbid(
      'screens-stand-apart',
      { path: '^app/screens/([^/]+)/' },
      { path: '^app/screens/([^/]+)/', pathNot: '^app/screens/$1/' },
      'Screens share code through the folders below them.',
    ),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(dist|node_modules/\\.)' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
    },
  },
};
