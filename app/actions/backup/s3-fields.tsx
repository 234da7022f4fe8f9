/** The fields of a login for S3. */
import { SSE_ALGORITHMS } from '../../../cluster-node/shared/contract/services/backups.ts';
import type { S3Login } from '../../../electron/contract/scheduled-backups.ts';
import { AreaField, SelectField, TextField } from '../../ui/field.tsx';
import { Fold } from '../../ui/fold.tsx';
import type { Fields } from '../../ui/use-form.ts';

type Encryption = Partial<Record<'sse' | 'sseKmsKeyId', string | undefined>>;
export type TypedLogin = Readonly<Record<keyof S3Login, string> & Encryption>;
export const NO_LOGIN: TypedLogin = { accessKey: '', secretKey: '', sessionToken: '', region: '', ca: '' };

export const isS3Location = (location: string): boolean => /^https?:\/\//.test(location.trim());

/** Without the optional fields that are empty. */
export function loginOf(typed: TypedLogin): S3Login & Encryption {
  const { accessKey, secretKey, sessionToken, region, ca, sse = '', sseKmsKeyId = '' } = typed;
  return {
    accessKey: accessKey.trim(),
    secretKey,
    ...(sessionToken.trim() !== '' && { sessionToken }),
    ...(region.trim() !== '' && { region: region.trim() }),
    ...(ca.trim() !== '' && { ca }),
    ...(sse !== '' && { sse }),
    ...(sse.startsWith('aws:kms') && sseKmsKeyId.trim() !== '' && { sseKmsKeyId: sseKmsKeyId.trim() }),
  };
}

export function S3Fields(props: { form: Fields<TypedLogin>; secretHint?: string; isForUploads?: boolean }) {
  const { values: typed, field } = props.form;
  return (
    <>
      <div className="grid grid-cols-3 gap-3">
        <TextField label="Access key" {...field('accessKey')} />
        <TextField label="Secret key" type="password" hint={props.secretHint} {...field('secretKey')} />
        <TextField label="Region" placeholder="automatic" {...field('region')} />
      </div>
      <Fold title="Temporary credentials">
        <TextField
          label="Session token"
          type="password"
          hint="Synod does not renew the token, so access to S3 ends when it expires."
          {...field('sessionToken')}
        />
      </Fold>
      <Fold title="Custom CA" startsOpen={typed.ca !== ''}>
        <AreaField label="Certificates (PEM)" style={{ height: '6rem' }} {...field('ca')} />
      </Fold>
      {props.isForUploads && (
        <Fold title="Server-side encryption" startsOpen={Boolean(typed.sse)}>
          <div className="grid grid-cols-3 gap-3">
            <SelectField
              label="Algorithm"
              options={[
                { value: '', label: "The bucket's default" },
                ...SSE_ALGORITHMS.map((value) => ({ value, label: value })),
              ]}
              {...field('sse')}
            />
            {typed.sse?.startsWith('aws:kms') && (
              <TextField
                label="KMS key"
                className="col-span-2"
                placeholder="the AWS managed key"
                {...field('sseKmsKeyId')}
              />
            )}
          </div>
        </Fold>
      )}
    </>
  );
}
