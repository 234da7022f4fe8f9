/** `synod incident drill` and `what-if`. */
import { writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { MAX_SEED } from '../../contract/drills.ts';
import { caveatsOf, doubtsOf, type Imitation } from '../../contract/what-if.ts';
import { FailureError, failureOf } from '../../engine/failures/failure.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { asCalled } from '../again.ts';
import { type GlobalOptions, printResult, UsageError, withEngine } from '../context.ts';
import { paragraphs } from '../lines.ts';
import { localPath } from '../local-path.ts';
import { printData } from '../output.ts';
import { resolveStateDir } from '../state-dir.ts';
import { findIncident, timeZone } from './incident-input.ts';
import { wholeNumber } from './lab.ts';
import { askWhatIf, type VariantOptions, variantsOf, variantsOption } from './what-if.ts';

interface Options extends GlobalOptions, VariantOptions {
  readonly out?: string;
  readonly save?: boolean;
  readonly replace?: boolean;
  readonly seed?: number;
}
type Written = Imitation & { readonly text: string; readonly clusterId: string; readonly cluster: string };
type Work = (client: EngineClient, drill: Written, options: Options) => Promise<void>;

export function addImitationCommands(incident: Command, global: () => GlobalOptions): void {
  const doing = (work: Work) => (id: string, given: Options) =>
    withEngine(resolveStateDir(global().state), async (client) =>
      work(client, await imitate(client, id), { ...global(), ...given }),
    );
  incident
    .command('drill')
    .argument('<id>', 'its number in the list')
    .description('print the drill that imitates an incident, with what could not be imitated')
    .option('--out <file>', 'write it to this file instead')
    .option('--save', 'save it in this console instead, as incident-ID')
    .option('--replace', 'overwrite that file or saved drill')
    .action(doing(write));
  incident
    .command('what-if')
    .argument('<id>', 'its number in the list')
    .description('simulate an incident with other settings and layouts: would writes have stopped, and for how long?')
    .addOption(variantsOption())
    .option('--seed <number>', 'random seed of the simulator (default: 1)', wholeNumber(0, MAX_SEED))
    .action(doing(whatIf));
}

/** Throws UsageError, and FailureError `notImitated`. */
async function imitate(client: EngineClient, id: string): Promise<Written> {
  const { incident, cluster, period } = await findIncident(client, id);
  const impossible = (...reasons: string[]) =>
    new FailureError({
      kind: 'notImitated',
      message: [`No drill can imitate incident ${id}.`, ...reasons].join(' '),
      nextStep: `Write one by hand. For an example: ${asCalled('synod drill show leader-alone')}`,
    });
  if (cluster === undefined) throw impossible('It belongs to no cluster of the fleet, so there are no recordings.');
  if (!period) throw impossible('There are no faults for certificates and backups.');
  const imitation = await client.drills.imitate({
    period: { ...period, timeZone: timeZone() },
    incidentId: incident.incidentId,
  });
  if (imitation.text === null) throw impossible(imitation.sentence, ...caveatsOf(imitation));
  return { ...imitation, text: imitation.text, clusterId: cluster.clusterId, cluster: cluster.name };
}

async function write(client: EngineClient, drill: Written, options: Options): Promise<void> {
  const { out, save, replace = false } = options;
  const { name, text } = drill;
  if (save) await client.drills.save({ text, source: name, replace });
  if (out !== undefined) writeDrill(out, text, replace);
  const done = [
    ...(out === undefined ? [] : [`The drill is in ${out}.`]),
    ...(save
      ? [
          `Saved as ${name}. To see what it would do: ${asCalled(`synod drill check ${name} --cluster ${drill.cluster}`)}`,
        ]
      : []),
  ];
  if (done.length === 0 && !options.json) return printData(text);
  printResult(options, { ok: true, ...drill }, () => [drill.sentence, ...caveatsOf(drill), ...done]);
}

function writeDrill(out: string, text: string, replace: boolean): void {
  try {
    writeFileSync(localPath(out), text, { flag: replace ? 'w' : 'wx' });
  } catch (error) {
    const exists = (error as NodeJS.ErrnoException).code === 'EEXIST';
    throw new UsageError(
      exists
        ? `${out} already exists. Choose another name, or add --replace`
        : `cannot write ${out}: ${failureOf(error).message}`,
    );
  }
}

async function whatIf(client: EngineClient, drill: Written, options: Options): Promise<void> {
  const { name: source, text, clusterId, speed } = drill;
  const { result, lines } = await askWhatIf(client, {
    source,
    text,
    clusterId,
    speed,
    seed: options.seed ?? 1,
    variants: variantsOf(options),
  });
  const doubts = doubtsOf(drill, result.answers);
  printResult(options, { ...result, doubts, drill }, () =>
    paragraphs([[drill.sentence, ...caveatsOf(drill), ...doubts], lines]),
  );
}
