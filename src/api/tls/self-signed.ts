import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { parseIp } from '../../net/address.ts';
import type { Certificate } from '../../net/tls/certificate.ts';

export interface SelfSignedOptions {
  /** Host names and IP addresses for which the certificate is valid; the first is also its subject. */
  readonly hosts: readonly string[];
  readonly validFrom: Date;
  readonly validTo: Date;
}

const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';

/** Creates a certificate (RFC 5280) that no authority vouches for, with a new P-256 key. */
export function createSelfSigned({ hosts, validFrom, validTo }: SelfSignedOptions): Certificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' });
  const algorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const name = nameOf(hosts[0]);
  const content = new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: serialNumber(),
    signature: algorithm,
    issuer: name,
    validity: new x509.Validity({ notBefore: validFrom, notAfter: validTo }),
    subject: name,
    subjectPublicKeyInfo: AsnConvert.parse(keyInfo, x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions([
      extension(x509.id_ce_basicConstraints, new x509.BasicConstraints()),
      extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth])),
      extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(hosts.map(altName))),
    ]),
  });
  const signature = sign('sha256', encoded(content), privateKey);
  const certificate = new x509.Certificate({
    tbsCertificate: content,
    signatureAlgorithm: algorithm,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  return {
    cert: new X509Certificate(encoded(certificate)).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
}

function encoded(value: object): Buffer {
  return Buffer.from(AsnConvert.serialize(value));
}

function nameOf(host: string): x509.Name {
  const value = new x509.AttributeValue({ utf8String: host });
  const commonName = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  return new x509.Name([new x509.RelativeDistinguishedName([commonName])]);
}

function extension(id: string, value: object): x509.Extension {
  return new x509.Extension({ extnID: id, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function altName(host: string): x509.GeneralName {
  return new x509.GeneralName(parseIp(host) === undefined ? { dNSName: host } : { iPAddress: host });
}

/** Browsers refuse two certificates of one issuer with the same number. */
function serialNumber(): ArrayBuffer {
  const number = Uint8Array.from(randomBytes(16));
  // The number must be positive and have no leading zeros.
  number[0] = (number[0] & 0x7f) | 0x40;
  return number.buffer;
}
