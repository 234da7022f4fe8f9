/** The fields of a login for S3. */
import { S3_ENCRYPTION_ALGORITHMS } from '../../../cluster-node/shared/contract/services/backups.ts';
import type { S3Login } from '../../../electron/contract/model/scheduled-backups.ts';
import { TextAreaField, SelectField, TextField } from '../../ui/field.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import type { FormFields } from '../../ui/use-form.ts';

type Encryption = Partial<Record<'sse' | 'sseKmsKeyId', string | undefined>>;
export type S3LoginForm = Readonly<Record<keyof S3Login, string> & Encryption>;
export const EMPTY_S3_LOGIN: S3LoginForm = { accessKey: '', secretKey: '', sessionToken: '', region: '', ca: '' };

export const isS3Location = (location: string): boolean => /^https?:\/\//.test(location.trim());

/** Without the optional fields that are empty. */
export function s3LoginFromForm(typed: S3LoginForm): S3Login & Encryption {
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

export function S3Fields(props: { form: FormFields<S3LoginForm>; secretHint?: string; isForUploads?: boolean }) {
  const { values: typed, field } = props.form;
  return (
    <>
      <div className="grid grid-cols-3 gap-3">
        <TextField label="Access key" {...field('accessKey')} />
        <TextField label="Secret key" type="password" hint={props.secretHint} {...field('secretKey')} />
        <TextField label="Region" placeholder="automatic" {...field('region')} />
      </div>
      <Collapsible title="Temporary credentials">
        <TextField
          label="Session token"
          type="password"
          hint="Synod does not renew the token, so access to S3 ends when it expires."
          {...field('sessionToken')}
        />
      </Collapsible>
      <Collapsible title="Custom CA" startsOpen={typed.ca !== ''}>
        <TextAreaField label="Certificates (PEM)" style={{ height: '6rem' }} {...field('ca')} />
      </Collapsible>
      {props.isForUploads && (
        <Collapsible title="Server-side encryption" startsOpen={Boolean(typed.sse)}>
          <div className="grid grid-cols-3 gap-3">
            <SelectField
              label="Algorithm"
              options={[
                { value: '', label: "The bucket's default" },
                ...S3_ENCRYPTION_ALGORITHMS.map((value) => ({ value, label: value })),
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
        </Collapsible>
      )}
    </>
  );
}
