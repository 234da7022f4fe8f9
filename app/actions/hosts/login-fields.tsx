/** Fields for a host's name, address and login. */
import { SelectField, TextField } from '../../ui/field.tsx';
import { nameProblem } from '../field-problems.ts';
import { PortField } from '../port-field.tsx';
import { addressProblem, type LoginForm } from './login-form.ts';
import { NetworkFields } from './network-fields.tsx';
import { transports, ViaField } from './way-fields.tsx';

export function LoginFields({
  form,
  keyProblem,
  onChange,
}: {
  form: LoginForm;
  keyProblem?: string | undefined;
  onChange: (part: Partial<LoginForm>) => void;
}) {
  /** Binds an input to a field of the form. */
  const typed = (field: 'name' | 'address' | 'user' | 'keyPath' | 'auth' | 'transport') => ({
    value: form[field],
    onChange: (event: { target: { value: string } }) => onChange({ [field]: event.target.value }),
  });
  return (
    <div className="grid grid-cols-6 gap-3">
      <TextField
        className="col-span-6"
        label="Name"
        placeholder="db-1"
        hint="lower-case letters, digits and hyphens"
        problem={nameProblem(form.name)}
        {...typed('name')}
      />
      <TextField
        className="col-span-4"
        label="Address"
        placeholder="10.0.0.11 or db-1.example.net"
        problem={addressProblem(form.address)}
        {...typed('address')}
      />
      <PortField className="col-span-2" label="Port" value={form.port} onChange={(port) => onChange({ port })} />
      <TextField className="col-span-2" label="User" {...typed('user')} />
      <SelectField
        className="col-span-4"
        label="Log in with"
        {...typed('auth')}
        options={[
          { value: 'default', label: "SSH agent, then the user's default keys" },
          { value: 'agent', label: 'SSH agent only' },
          { value: 'key', label: 'a key file' },
          { value: 'password', label: 'a password (asked for when connecting)' },
        ]}
      />
      {form.auth === 'key' && (
        <TextField
          className="col-span-6"
          label="Path to the private key"
          placeholder="~/.ssh/id_ed25519"
          hint="on the computer where Synod runs"
          problem={keyProblem}
          {...typed('keyPath')}
        />
      )}
      <SelectField className="col-span-6" label="SSH client" {...typed('transport')} options={transports} />
      <div className="col-span-6">
        <ViaField value={form.via} onChange={(via) => onChange({ via })} />
      </div>
      <div className="col-span-6">
        <NetworkFields form={form} onChange={onChange} />
      </div>
    </div>
  );
}
