/** The options of `synod host add` and `synod host change` for the addresses of a host's nodes. */
import { type Command, InvalidArgumentError } from 'commander';
import {
  givenNetworkSchema,
  type HostNetwork,
  type NetworkChange,
  networkFields,
  networkOf,
  networkTexts,
} from '../../contract/host-network.ts';
import { UsageError } from '../context.ts';

const STANDARD = 'default';

export function addNetworkOptions(command: Command): Command {
  for (const field of networkFields) {
    const { meaning, standard } = networkTexts[field];
    const flag = field.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`);
    command.option(`--${flag} <address>`, `${meaning} (default: ${standard})`, (text: string) => {
      const { data, error } = givenNetworkSchema.shape[field].safeParse(text);
      if (data === undefined) throw new InvalidArgumentError(`${error?.issues[0]?.message}.`);
      return data;
    });
  }
  return command;
}

/** Such an engine would ignore the options. */
export function engineTooOld(): UsageError {
  return new UsageError('the running console is of an earlier release, without addresses for nodes; close it first');
}

/** The word "default" removes an address. */
export function networkChangeOf(given: HostNetwork): NetworkChange {
  return Object.fromEntries(
    Object.entries(networkOf(given)).map(([field, text]) => [field, text === STANDARD ? null : text]),
  );
}
