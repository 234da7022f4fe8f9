/** Fields for a new password, a permission and a user's roles. */
import { type ReactNode } from 'react';
import {
  type AccessState,
  type Permission,
  passwordProblem,
  ROOT_USER_AND_ROLE_NAME,
  accessRights,
} from '../../../../electron/contract/keys/users.ts';
import { describePermission, accessRightLabels } from '../../../../electron/contract/keys/user-words.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { keyInputProblem } from '../data/key-problem.ts';

/** Returns the password, which is null until it is typed twice, and its fields. */
export function usePasswordFields(): [string | null, ReactNode] {
  const form = useForm({ password: '', again: '' }, ({ password, again }, reject) => {
    if (again !== '' && again !== password) reject('again', 'The passwords do not match.');
    if (password === '') return null;
    reject('password', passwordProblem(password));
    return password === again ? password : null;
  });
  const secret = { type: 'password', autoComplete: 'new-password' };
  const fields = (
    <div className="grid grid-cols-2 gap-3">
      <TextField {...secret} label="Password" {...form.field('password')} />
      <TextField {...secret} label="Repeat the password" {...form.field('again')} />
    </div>
  );
  return [form.order, fields];
}

const kinds = [
  { value: 'prefix', label: 'keys that start with' },
  { value: 'key', label: 'one key' },
  { value: 'range', label: 'a range of keys' },
  { value: 'all', label: 'all keys' },
] as const;

/** Returns the permission and its fields. null: no key is typed. undefined: what is typed is not valid. */
export function usePermissionFields(): [Permission | null | undefined, ReactNode] {
  const initial = {
    right: 'readwrite' as Permission['right'],
    kind: 'prefix' as (typeof kinds)[number]['value'],
    key: '',
    end: '',
  };
  const form = useForm(initial, ({ right, kind, key, end }, reject): Permission => {
    if (kind === 'all') return { right, scope: { kind: 'prefix', key: '' } };
    reject('key', keyInputProblem(key));
    if (kind === 'range') reject('end', keyInputProblem(end));
    return { right, scope: kind === 'range' ? { kind, key, end: end || null } : { kind, key } };
  });
  const { kind, key } = form.values;
  const fields = (
    <div className="grid grid-cols-2 gap-3">
      <SelectField
        label="Permission"
        options={accessRights.map((value) => ({ value, label: accessRightLabels[value] }))}
        {...form.field('right')}
      />
      <SelectField label="Which keys" options={kinds} {...form.field('kind')} />
      {kind !== 'all' && (
        <TextField
          label={{ prefix: 'Prefix', key: 'Key', range: 'First key' }[kind]}
          placeholder={kind === 'prefix' ? 'app/' : ''}
          className={kind === 'range' ? '[&>input]:font-mono' : 'col-span-2 [&>input]:font-mono'}
          {...form.field('key')}
        />
      )}
      {kind === 'range' && (
        <TextField label="Ends before" placeholder="no end" className="[&>input]:font-mono" {...form.field('end')} />
      )}
    </div>
  );
  return [kind !== 'all' && key === '' ? null : (form.order ?? undefined), fields];
}

export function RoleChoice(props: {
  state: AccessState;
  value: readonly string[];
  onChange: (roles: string[]) => void;
}) {
  const { value: chosen } = props;
  const roles = [
    ...props.state.roles
      .filter(({ name }) => name !== ROOT_USER_AND_ROLE_NAME)
      .map(({ name, permissions }) => ({
        name,
        hint:
          permissions.slice(0, 3).map(describePermission).join('; ') + (permissions.length > 3 ? '; …' : '') ||
          'no permissions',
      })),
    { name: ROOT_USER_AND_ROLE_NAME, hint: 'full access, including users, roles and members' },
  ];
  return (
    <fieldset className="min-w-0">
      <legend className="mb-1 text-xs font-medium text-dim">Roles</legend>
      <div className="grid max-h-48 gap-1.5 overflow-y-auto p-0.5 [overflow-wrap:anywhere]">
        {roles.map(({ name, hint }) => (
          <CheckboxField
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
