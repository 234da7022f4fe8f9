/** Fields for a new password, a permission and a user's roles. */
import { type ReactNode, useState } from 'react';
import {
  type AccessState,
  type Permission,
  passwordProblem,
  ROOT,
  rights,
} from '../../../../electron/contract/access.ts';
import { permissionName, rightNames } from '../../../../electron/contract/access-words.ts';
import { CheckField } from '../../../ui/check-field.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { keyProblem } from '../data/key-problem.ts';

/** Returns the password, which is null until it is typed twice, and its fields. */
export function usePassword(): [string | null, ReactNode] {
  const [first, setFirst] = useState('');
  const [second, setSecond] = useState('');
  const problem = first === '' ? null : passwordProblem(first);
  const secret = { type: 'password', autoComplete: 'new-password' };
  const fields = (
    <div className="grid grid-cols-2 gap-3">
      <TextField
        {...secret}
        label="Password"
        problem={problem}
        value={first}
        onChange={(event) => setFirst(event.target.value)}
      />
      <TextField
        {...secret}
        label="Repeat the password"
        problem={first.startsWith(second) ? null : 'The passwords do not match.'}
        value={second}
        onChange={(event) => setSecond(event.target.value)}
      />
    </div>
  );
  return [first !== '' && problem === null && first === second ? first : null, fields];
}

const kinds = [
  { value: 'prefix', label: 'keys that start with' },
  { value: 'key', label: 'one key' },
  { value: 'range', label: 'a range of keys' },
  { value: 'all', label: 'all keys' },
] as const;

/** Returns the permission and its fields. null: no key is typed. undefined: what is typed is not valid. */
export function usePermission(): [Permission | null | undefined, ReactNode] {
  const [right, setRight] = useState<Permission['right']>('readwrite');
  const [kind, setKind] = useState<(typeof kinds)[number]['value']>('prefix');
  const [key, setKey] = useState('');
  const [end, setEnd] = useState('');
  const fields = (
    <div className="grid grid-cols-2 gap-3">
      <SelectField
        label="Permission"
        value={right}
        options={rights.map((value) => ({ value, label: rightNames[value] }))}
        onChange={({ target }) => setRight(rights.find((one) => one === target.value) ?? right)}
      />
      <SelectField
        label="Which keys"
        value={kind}
        options={kinds}
        onChange={({ target }) => setKind(kinds.find(({ value }) => value === target.value)?.value ?? kind)}
      />
      {kind !== 'all' && (
        <TextField
          label={{ prefix: 'Prefix', key: 'Key', range: 'First key' }[kind]}
          placeholder={kind === 'prefix' ? 'app/' : ''}
          className={kind === 'range' ? '[&>input]:font-mono' : 'col-span-2 [&>input]:font-mono'}
          problem={keyProblem(key)}
          value={key}
          onChange={(event) => setKey(event.target.value)}
        />
      )}
      {kind === 'range' && (
        <TextField
          label="Ends before"
          placeholder="no end"
          className="[&>input]:font-mono"
          problem={keyProblem(end)}
          value={end}
          onChange={(event) => setEnd(event.target.value)}
        />
      )}
    </div>
  );
  if (kind === 'all') return [{ right, scope: { kind: 'prefix', key: '' } }, fields];
  if (key === '') return [null, fields];
  if (keyProblem(key) !== null || (kind === 'range' && keyProblem(end) !== null)) return [undefined, fields];
  return [{ right, scope: kind === 'range' ? { kind, key, end: end || null } : { kind, key } }, fields];
}

export function RoleChoice(props: {
  state: AccessState;
  chosen: readonly string[];
  onChange: (roles: string[]) => void;
}) {
  const { chosen } = props;
  const roles = [
    ...props.state.roles
      .filter(({ name }) => name !== ROOT)
      .map(({ name, permissions }) => ({
        name,
        hint:
          permissions.slice(0, 3).map(permissionName).join('; ') + (permissions.length > 3 ? '; …' : '') ||
          'no permissions',
      })),
    { name: ROOT, hint: 'full access, including users, roles and members' },
  ];
  return (
    <fieldset className="min-w-0">
      <legend className="mb-1 text-xs font-medium text-dim">Roles</legend>
      <div className="grid max-h-48 gap-1.5 overflow-y-auto p-0.5 [overflow-wrap:anywhere]">
        {roles.map(({ name, hint }) => (
          <CheckField
            key={name}
            label={name}
            hint={hint}
            checked={chosen.includes(name)}
            onChange={(isOn) => props.onChange(isOn ? [...chosen, name] : chosen.filter((one) => one !== name))}
          />
        ))}
      </div>
    </fieldset>
  );
}
