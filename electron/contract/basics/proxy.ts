/** The proxy through which a cluster's nodes reach receivers of alerts and S3, as people give it. */
import * as z from 'zod';
import type { ProxySettings } from '../../../cluster-node/shared/contract/services/outbound.ts';

const PROXY_FORM = 'specify the proxy as http://HOST:PORT or https://HOST:PORT';
export const PROXY_EXCEPTION_FORMS = 'domains, addresses or networks, such as example.org, 10.0.0.0/8';

const urlSchema = z
  .string()
  .trim()
  .max(300)
  .refine((text) => !text.includes('@'), {
    message: "specify the proxy's user and password separately from its URL",
    abort: true,
  })
  .refine((text) => /^https?:\/\/[^\s/\\?#]+\/?$/i.test(text) && URL.canParse(text), PROXY_FORM);

const exceptionForms = z.union([
  z.cidrv4(),
  z.cidrv6(),
  z.ipv6(),
  z.string().regex(/^((\*?\.)?[\w-]+(\.[\w-]+)*\.?|\[[\da-f:]+\])(:\d{1,5})?$/i),
]);
const exceptionSchema = z
  .string()
  .max(260)
  .refine((text) => exceptionForms.safeParse(text).success, `specify ${PROXY_EXCEPTION_FORMS}`);

const fields = {
  url: urlSchema,
  except: z.array(exceptionSchema).max(200).default([]),
  user: z
    .string()
    .regex(/^[^\p{Cc}:]{1,254}$/u, 'specify the user name on a single line, without a colon')
    .optional(),
};

export const newProxySchema = z
  .object({
    ...fields,
    /** Absent: the password that the cluster has for this proxy and user. */
    password: z.string().min(1).max(1024).optional(),
  })
  .refine(({ user, password }) => user !== undefined || password === undefined, {
    path: ['password'],
    message: 'a password needs a user',
  });
export type NewProxy = z.infer<typeof newProxySchema>;

/** The entry `proxy` of a cluster file. */
export const clusterFileProxySchema = z.union([
  z.string().check((context) => {
    const message = context.value === 'off' ? undefined : urlSchema.safeParse(context.value).error?.issues[0]?.message;
    if (message !== undefined) context.issues.push({ code: 'custom', message, input: context.value });
  }),
  z.strictObject({
    url: fields.url.describe('http://HOST:PORT or https://HOST:PORT.'),
    except: fields.except.describe(`Destinations that bypass the proxy: ${PROXY_EXCEPTION_FORMS}.`),
    user: fields.user.describe('User name for the proxy.'),
    'secret-file': z.string().optional().describe('File that contains the password. Default: the current value.'),
  }),
]);

export function parseProxyExceptions(text: string): string[] {
  return text.split(/[\s,;]+/).filter((one) => one !== '');
}

export function describeProxy({ url, user, except }: ProxySettings): string {
  return `${url}${user === undefined ? '' : ` as ${user}`}${except.length > 0 ? `, except for ${except.join(', ')}` : ''}`;
}
