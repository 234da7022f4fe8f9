/** Fields for a host's name, address and login. */
import { hostNetworkFields, hostNetworkFieldTexts } from '../../../electron/contract/model/host-network.ts';
import { SelectField, TextField } from '../../ui/field.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { type FormFields } from '../../ui/use-form.ts';
import type { HostLoginForm } from './login-form.ts';

export const sshTransports = [
  { value: 'builtin', label: "Synod's built-in SSH client" },
  { value: 'openssh', label: "this computer's ssh, for SSH certificates and hardware keys" },
];

export function HostLoginFields({
  form,
  keyProblem,
}: {
  form: FormFields<HostLoginForm>;
  keyProblem?: string | undefined;
}) {
  const { field, values } = form;
  return (
    <div className="grid grid-cols-6 gap-3">
      <TextField
        className="col-span-6"
        label="Name"
        placeholder="db-1"
        hint="lower-case letters, digits and hyphens"
        {...field('name')}
      />
      <TextField
        className="col-span-4"
        label="Address"
        placeholder="10.0.0.11 or db-1.example.net"
        {...field('address')}
      />
      <TextField className="col-span-2" label="Port" inputMode="numeric" {...field('port')} />
      <TextField className="col-span-2" label="User" {...field('user')} />
      <SelectField
        className="col-span-4"
        label="Log in with"
        {...field('auth')}
        options={[
          { value: 'default', label: "SSH agent, then the user's default keys" },
          { value: 'agent', label: 'SSH agent only' },
          { value: 'key', label: 'a key file' },
          { value: 'password', label: 'a password (asked for when connecting)' },
        ]}
      />
      {values.auth === 'key' && (
        <TextField
          className="col-span-6"
          label="Path to the private key"
          placeholder="~/.ssh/id_ed25519"
          hint="on the computer where Synod runs"
          {...field('keyPath')}
          problem={keyProblem}
        />
      )}
      <SelectField className="col-span-6" label="SSH client" {...field('transport')} options={sshTransports} />
      <TextField
        className="col-span-6"
        label="Jump hosts"
        placeholder="from the SSH configuration"
        hint="In order, such as user@gate:22,inner. Enter “none” to connect directly."
        {...field('via')}
      />
      <div className="col-span-6">
        <Collapsible
          title="Peer and client addresses"
          testId="host-network"
          startsOpen={hostNetworkFields.some((name) => values[name] !== '')}
        >
          <div className="grid grid-cols-2 gap-3">
            {hostNetworkFields.map((name) => {
              const { label, meaning, standard } = hostNetworkFieldTexts[name];
              return <TextField key={name} label={label} hint={`${meaning}. Empty: ${standard}`} {...field(name)} />;
            })}
          </div>
        </Collapsible>
      </div>
    </div>
  );
}
