/** Removes what looks like a password, a token or a private key from a text that leaves this computer. */

const REDACTED = '[removed]';

const SECRET_NAME_PATTERN = /(?:password|passwd|passphrase|secret|token|authorization|(?:private|api|access)[_-]?key)/i;
/** "expired token: INC-4711" gives a reason. Tokens and keys never look like a ticket, but a password can. */
const TICKET = String.raw`(?<=:\s)(?<!pass\w{2,26}\s?:\s)(?:(?:see|per|ticket)\s)*(?-i:[A-Z]{2,10})-\d{1,8}[.,;)]?(?!\S)`;
const secretForms: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g, REDACTED],
  [
    new RegExp(String.raw`(${SECRET_NAME_PATTERN.source}\w{0,20}"?\s?[=:]\s?)"(?:[^"\\]|\\.)*"`, 'gi'),
    `$1"${REDACTED}"`,
  ],
  [
    new RegExp(
      String.raw`(${SECRET_NAME_PATTERN.source}\w{0,20}\s?[=:]\s?|--${SECRET_NAME_PATTERN.source} )(?!${TICKET})('[^']*'|(Bearer |Basic )?[^\s"]+)`,
      'gi',
    ),
    `$1${REDACTED}`,
  ],
  [/(:\/\/[^\s/:@]+:)[^\s@"]+(?=@)/g, `$1${REDACTED}`],
  // People sometimes type a password as the name of their user. The text may have been cut within the name.
  [/(no user named )"[^"]*"?/g, `$1${REDACTED}`],
  [/(--user[= ][^\s:]+:)[^\s"]+/g, `$1${REDACTED}`],
];

export function withoutSecrets(text: string): string {
  return secretForms.reduce((rest, [form, by]) => rest.replace(form, by), text);
}
