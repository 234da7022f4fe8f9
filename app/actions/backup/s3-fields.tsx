/** The fields of a login for S3. */
import type { S3Login } from '../../../electron/contract/scheduled-backups.ts';
import { AreaField, TextField } from '../../ui/field.tsx';
import { Fold } from '../../ui/fold.tsx';

export type TypedLogin = Readonly<Record<keyof S3Login, string>>;
export const NO_LOGIN: TypedLogin = { accessKey: '', secretKey: '', sessionToken: '', region: '', ca: '' };

/** Without the optional fields that are empty. */
export function loginOf({ accessKey, secretKey, sessionToken, region, ca }: TypedLogin): S3Login {
  return {
    accessKey: accessKey.trim(),
    secretKey,
    ...(sessionToken.trim() !== '' && { sessionToken }),
    ...(region.trim() !== '' && { region: region.trim() }),
    ...(ca.trim() !== '' && { ca }),
  };
}

export function S3Fields(props: { typed: TypedLogin; onChange: (typed: TypedLogin) => void; secretHint?: string }) {
  const { typed, onChange } = props;
  const field = (name: keyof TypedLogin) => ({
    value: typed[name],
    onChange: (event: { target: { value: string } }) => onChange({ ...typed, [name]: event.target.value }),
  });
  return (
    <>
      <div className="grid grid-cols-3 gap-3">
        <TextField label="Access key" {...field('accessKey')} />
        <TextField label="Secret key" type="password" hint={props.secretHint} {...field('secretKey')} />
        <TextField label="Region" placeholder="automatic" {...field('region')} />
      </div>
      <Fold title="Temporary login">
        <TextField label="Session token" type="password" hint="Synod does not renew it." {...field('sessionToken')} />
      </Fold>
      <Fold title="Own CA" startsOpen={typed.ca !== ''}>
        <AreaField label="Certificates, as PEM" style={{ height: '6rem' }} {...field('ca')} />
      </Fold>
    </>
  );
}
