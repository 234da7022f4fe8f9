/** Lets a command whose first argument is a cluster also accept `--cluster`, or no cluster at all if the fleet has only one. */
import { type Command, Option } from 'commander';

/** Afterwards, the command's action sees the cluster as its first argument, or undefined if none was named. */
export function makeClusterArgumentOptional(command: Command): void {
  const [cluster, ...others] = command.registeredArguments;
  const hasOption = (flag: string) => command.options.some(({ long }) => long === flag);
  if (cluster?.name() !== 'cluster' || hasOption('--cluster')) return;
  // `--yes` requires the name. Otherwise `cluster destroy $UNSET --yes` would destroy the only cluster.
  const mustBeNamedWithYes = cluster.required && others.length === 0 && hasOption('--confirm');
  const required = others.filter((one) => one.required);
  command.usage(command.usage().replace('<cluster>', '[cluster]'));
  command.addOption(new Option('--cluster <cluster>', 'name or ID of the cluster').hideHelp());
  cluster.description ||=
    'name or ID of the cluster, also accepted as --cluster; optional if there is only one cluster';
  for (const one of command.registeredArguments) one.required = false;

  command.hook('preAction', () => {
    const { cluster: option, yes, confirm } = command.opts<{ cluster?: string; yes?: boolean; confirm?: string }>();
    const words = [...command.args];
    const named = words.length > (option === undefined ? required : others).length ? words.shift() : option;
    const missing = required[words.length];
    if (missing !== undefined) command.error(`missing required argument '${missing.name()}'`);
    if (option !== undefined && named !== option)
      command.error(`two clusters were specified: '${named}' and '${option}'`);
    if (named === undefined && mustBeNamedWithYes && yes && confirm === undefined)
      command.error('with --yes, this command needs the name of the cluster');
    command.processedArgs = [named, ...words];
    command.setOptionValueWithSource('cluster', named, 'implied');
  });
}
