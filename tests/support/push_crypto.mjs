/* The receiving side of Web Push, for push_service.py: reads a JSON request on each line, and prints the response. */
import { createDecipheriv, createECDH, createPublicKey, hkdfSync, randomBytes, verify } from 'node:crypto';
import { createInterface } from 'node:readline';

const bytes = (text) => Buffer.from(text, 'base64url');
const hkdf = (key, salt, info, length) => Buffer.from(hkdfSync('sha256', key, salt, info, length));

const operations = {
  keys() {
    const ecdh = createECDH('prime256v1');
    const p256dh = ecdh.generateKeys('base64url');

    return { p256dh, auth: randomBytes(16).toString('base64url'), secret: ecdh.getPrivateKey('base64url') };
  },

  /* RFC 8291 3.4, RFC 8188 2 */
  decrypt({ body, p256dh, auth, secret }) {
    const message = bytes(body);
    const [salt, sender, record] = [message.subarray(0, 16), message.subarray(21, 86), message.subarray(86)];
    const ecdh = createECDH('prime256v1');

    if (message[20] !== 65 || record.length > message.readUInt32BE(16)) throw new Error('not a single record');
    ecdh.setPrivateKey(bytes(secret));
    const info = Buffer.concat([Buffer.from('WebPush: info\0'), bytes(p256dh), sender]);
    const ikm = hkdf(ecdh.computeSecret(sender), bytes(auth), info, 32);
    const key = hkdf(ikm, salt, 'Content-Encoding: aes128gcm\0', 16);
    const cipher = createDecipheriv('aes-128-gcm', key, hkdf(ikm, salt, 'Content-Encoding: nonce\0', 12));
    const padded = Buffer.concat([cipher.setAuthTag(record.subarray(-16)).update(record.subarray(0, -16)), cipher.final()]);

    return padded.subarray(0, padded.lastIndexOf(2)).toString();
  },

  /* RFC 8292 2 and 3.2.  Returns the claims. */
  verify({ token, key }) {
    const [header, claims, signature] = token.split('.');
    const [x, y] = [bytes(key).subarray(1, 33), bytes(key).subarray(33)].map((half) => half.toString('base64url'));
    const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', x, y } });
    const isSigned = verify('sha256', `${header}.${claims}`, { key: publicKey, dsaEncoding: 'ieee-p1363' }, bytes(signature));

    if (!isSigned || JSON.parse(bytes(header)).alg !== 'ES256') throw new Error('the signature is wrong');
    return JSON.parse(bytes(claims));
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const { operation, ...given } = JSON.parse(line);

  try {
    console.log(JSON.stringify({ result: operations[operation](given) }));
  } catch (error) {
    console.log(JSON.stringify({ error: error.message }));
  }
}
