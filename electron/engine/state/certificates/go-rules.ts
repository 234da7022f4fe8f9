/**
 * Where Go's crypto/x509 (parser.go, verify.go, x509.go) is stricter than OpenSSL. Nearly all clients of etcd are written
 * in Go. They are built with many of its releases, so a rule counts if Go 1.19 or Go 1.26 has it.
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { badCaError, certificateSubjectOf } from './ca-files.ts';
import { type DerValue, derInteger, oidOf, derChildren, DER_TAG, parseDerValues } from './der.ts';

const EXTENSIONS = {
  '2.5.29.15': 'keyUsage',
  '2.5.29.17': 'subjectAltName',
  '2.5.29.19': 'basicConstraints',
  '2.5.29.30': 'nameConstraints',
  '2.5.29.31': 'crlDistributionPoints',
  '2.5.29.32': 'certificatePolicies',
  '2.5.29.33': 'policyMappings',
  '2.5.29.36': 'policyConstraints',
  '2.5.29.37': 'extendedKeyUsage',
  '2.5.29.54': 'inhibitAnyPolicy',
} as const;
type ExtensionName = (typeof EXTENSIONS)[keyof typeof EXTENSIONS];
const SINCE_GO_1_24 = new Set<ExtensionName>(['policyMappings', 'policyConstraints', 'inhibitAnyPolicy']);

/** The tags of the kinds of names that Go knows. */
const NAME = { mail: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 };
const isKnownName = ({ tag }: DerValue) => Object.values(NAME).includes(tag);

const KEY = { rsa: '1.2.840.113549.1.1.1', ec: '1.2.840.10045.2.1', ed25519: '1.3.101.112' };
/** P-224, P-256, P-384 and P-521. */
const CURVES = new Set(['1.3.132.0.33', '1.2.840.10045.3.1.7', '1.3.132.0.34', '1.3.132.0.35']);
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512. */
const SIGNATURE = /^1\.2\.840\.(113549\.1\.1\.1[123]|10045\.4\.3\.[234])$/;
const RSA_PSS = '1.2.840.113549.1.1.10';
const HASH_BYTES = new Map([32, 48, 64].map((bytes, at) => [`2.16.840.1.101.3.4.2.${at + 1}`, bytes]));
/** serverAuth and anyExtendedKeyUsage. */
const FOR_SERVERS = ['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'];

/** What Go allows in UTF8String, NumericString, PrintableString, T61String, IA5String and BMPString, by tag. */
const STRINGS: Readonly<Record<number, RegExp>> = {
  12: /^/,
  18: /^[\d ]*$/,
  19: /^[A-Za-z\d '()+,./:=?*&-]*$/,
  20: /^/,
  22: /^\p{ASCII}*$/u,
  30: /^/,
};

function parse(pem: string) {
  const certificate = new X509Certificate(pem);
  const fields = derChildren(derChildren(parseDerValues(certificate.raw)[0])[0]);
  const hasVersion = fields[0]?.tag === 0xa0;
  const [serial, signature, issuer, , subject, key, ...rest] = fields.slice(Number(hasVersion));
  const extensions = derChildren(explicit(rest, 3))
    .map(derChildren)
    .map((parts) => {
      const oid = oidOf(parts[0]);
      const name = Object.entries(EXTENSIONS).find(([known]) => known === oid)?.[1];
      return { oid, name, isCritical: parts.length === 3 && derInteger(parts[1]) !== 0, value: parts.at(-1) };
    });
  /** The items of an extension that is a sequence. */
  const extension = (wanted: ExtensionName) => {
    const found = extensions.find(({ name }) => name === wanted);
    return found && { isCritical: found.isCritical, items: derChildren(derChildren(found.value)[0]) };
  };
  return { certificate, hasVersion, serial, signature, issuer, subject, key, extensions, extension };
}

/** The value of the optional field `[number]`. */
function explicit(fields: readonly DerValue[], number: number): DerValue | undefined {
  return derChildren(fields.find(({ tag }) => tag === 0xa0 + number))[0];
}

type Parsed = ReturnType<typeof parse>;

interface Link extends Parsed {
  /** The CAs below this certificate in the chain, lowest first. */
  readonly below: readonly Parsed[];
  readonly isRoot: boolean;
}

/** Parts of a message: `fault` follows the certificate's subject, and `instead` follows "Have that certificate issued again". */
type Finding = { readonly fault: string; readonly instead: string } | null;

const rules = [criticalExtensions, nameConstraints, keyKind, signatureKind, names, rights, policies, form];

/** `chain`: from the intermediate up to the root. Throws FailureError `badCa`. */
export function checkChainGoCompatibility(chain: readonly string[]): void {
  for (const [at, certificate] of chain.entries()) {
    const finding = findingAt(chain, at);
    if (finding === null) continue;
    throw badCaError(
      `Go clients, such as etcdctl and kube-apiserver, would refuse the nodes: ${certificateSubjectOf(certificate)} ${finding.fault}.`,
      `Have that certificate reissued ${finding.instead}. Then import the new chain.`,
    );
  }
}

function findingAt(chain: readonly string[], at: number): Finding {
  try {
    const link = { ...parse(chain[at] ?? ''), below: chain.slice(0, at).map(parse), isRoot: at === chain.length - 1 };
    return rules.map((rule) => rule(link)).find((finding) => finding !== null) ?? null;
  } catch (error) {
    if (error instanceof RangeError) return { fault: 'is not encoded in strict DER', instead: 'in DER' };
    throw error;
  }
}

function criticalExtensions({ extensions, extension }: Link): Finding {
  const instead = 'without marking that extension as critical';
  for (const { oid, name } of extensions.filter(({ isCritical }) => isCritical)) {
    const has = `has the critical extension ${name ?? oid}`;
    if (name === undefined || (name === 'subjectAltName' && !extension(name)?.items.some(isKnownName)))
      return { fault: `${has}, which Go cannot process`, instead };
    if (SINCE_GO_1_24.has(name)) return { fault: `${has}, which Go before 1.24 cannot process`, instead };
  }
  return null;
}

function nameConstraints({ extension }: Link): Finding {
  const found = extension('nameConstraints');
  if (found === undefined) return null;
  const constraints = found.items.flatMap(derChildren).flatMap((subtree) => derChildren(subtree)[0] ?? []);
  if (found.isCritical && !constraints.every(isKnownName))
    return {
      fault: 'has a critical name constraint of a kind that Go cannot process, such as directoryName or otherName',
      instead: 'with constraints only on DNS names, IP addresses, mail addresses and URIs, or not marked as critical',
    };
  if (constraints.length > 0 && constraints.filter(isKnownName).every(isWellFormed)) return null;
  return {
    fault: 'has a name constraint that Go cannot parse',
    instead: 'with domains that have no trailing dot or space, and with plain network masks',
  };
}

function isWellFormed({ tag, content }: DerValue): boolean {
  if (tag === NAME.ip) {
    const mask = Array.from(content.subarray(content.length / 2), (byte) => byte.toString(2).padStart(8, '0'));
    return [8, 32].includes(content.length) && /^1*0*$/.test(mask.join(''));
  }
  const text = content.toString('latin1');
  if ((tag === NAME.uri && isIP(text)) || (tag === NAME.mail && text.startsWith('@'))) return false;
  return /^[!-~]*$/.test(text) && !/\.(\.|$)/.test(text);
}

function keyKind({ key, certificate }: Link): Finding {
  const [algorithm, bits] = derChildren(key);
  const [kind, parameters] = derChildren(algorithm);
  const { modulusLength = 0, publicExponent = 0n } = certificate.publicKey.asymmetricKeyDetails ?? {};
  const isUncompressed = bits?.content[1] === 4;
  const isUsable = {
    [KEY.rsa]: parameters !== undefined && modulusLength <= 8192 && publicExponent < 2n ** 31n,
    [KEY.ec]: CURVES.has(oidOf(parameters)) && isUncompressed,
    [KEY.ed25519]: true,
  }[oidOf(kind)];
  if (isUsable) return null;
  return {
    fault: 'has a key type that Go does not support',
    instead: 'for plain RSA of up to 8192 bits, Ed25519, or an uncompressed key on P-256, P-384 or P-521',
  };
}

function signatureKind({ signature, isRoot }: Link): Finding {
  const [algorithm, parameters] = derChildren(signature);
  const oid = oidOf(algorithm);
  // Nobody checks a root's own signature.
  if (isRoot || SIGNATURE.test(oid) || oid === KEY.ed25519) return null;
  if (oid !== RSA_PSS)
    return {
      fault: `is signed with an algorithm that Go does not accept (${oid})`,
      instead: 'with Ed25519, or with RSA or ECDSA and SHA-256, SHA-384 or SHA-512',
    };
  const [hash, mask, salt] = [0, 1, 2].map((number) => explicit(derChildren(parameters), number));
  const [hashOid = '', maskOid] = [hash, derChildren(mask)[1]].map((one) => oidOf(derChildren(one)[0]));
  if (hashOid === maskOid && HASH_BYTES.get(hashOid) === (derInteger(salt) ?? 20)) return null;
  return {
    fault: 'is signed with RSA-PSS parameters that Go does not accept',
    instead: 'with one of SHA-256, SHA-384 and SHA-512, and a salt as long as the hash',
  };
}

function names({ subject, below }: Link): Finding {
  const values = derChildren(subject)
    .flatMap(derChildren)
    .flatMap((attribute) => derChildren(attribute)[1] ?? []);
  if (!values.every(({ tag, content }) => STRINGS[tag]?.test(content.toString('latin1'))))
    return { fault: 'has a name in an encoding that Go cannot parse', instead: 'with its name in UTF8String' };
  const asIssuer = below.at(-1)?.issuer;
  if (asIssuer === undefined || subject?.content.equals(asIssuer.content)) return null;
  return {
    fault: 'encodes its name differently from the certificate that it signed, and Go compares the bytes',
    instead: 'with its earlier encoding, or use it to sign the certificate below it again',
  };
}

function rights({ extension, hasVersion, below }: Link): Finding {
  const basic = extension('basicConstraints');
  if (basic === undefined && hasVersion) return { fault: 'has no basicConstraints', instead: 'with CA:TRUE' };
  // Unlike OpenSSL, Go also counts self-issued certificates, with which a CA signs its own next key, towards the path
  // length.
  if (below.length > (derInteger(basic?.items.find(({ tag }) => tag === DER_TAG.integer)) ?? Infinity))
    return { fault: 'allows too few CAs below it', instead: `with a path length of ${below.length}` };
  const usages = extension('extendedKeyUsage')?.items.map(oidOf) ?? FOR_SERVERS;
  if (usages.some((usage) => FOR_SERVERS.includes(usage))) return null;
  return { fault: 'is not meant for TLS servers', instead: 'with the extended key usage serverAuth' };
}

/** The nodes' certificates name no policy. */
function policies({ extension, below, isRoot }: Link): Finding {
  const requiredAfter = derInteger(extension('policyConstraints')?.items.find(({ tag }) => tag === 0x80)) ?? Infinity;
  if (isRoot || requiredAfter > below.length + 1) return null;
  return {
    fault: 'requires a certificate policy, which Go checks since 1.24',
    instead: 'without requireExplicitPolicy',
  };
}

function form({ serial, extensions, extension }: Link): Finding {
  if ((serial?.content[0] ?? 0) >= 0x80)
    return {
      fault: 'has a negative serial number, which Go refuses since 1.23',
      instead: 'with a positive serial number',
    };
  const named = extension('certificatePolicies')?.items.map((policy) =>
    derChildren(policy)[0]?.content.toString('hex'),
  );
  if ([extensions.map(({ oid }) => oid), named ?? []].some((all) => new Set(all).size < all.length))
    return { fault: 'has a duplicate extension or policy', instead: 'without duplicates' };
  const points = extension('crlDistributionPoints')?.items ?? [];
  if (points.some((point) => explicit(derChildren(point), 0)?.tag === 0xa1))
    return {
      fault: 'has a CRL distribution point with a relative name',
      instead: 'with a full name for the distribution point',
    };
  return null;
}
