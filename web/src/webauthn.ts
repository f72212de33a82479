/* The browser's side of passkeys (WebAuthn).  The node sends and takes binary values in base64url. */
import { fromBase64url, toBase64url } from './base64url.ts';
import { t } from './i18n.ts';
import { RequestError } from './node.ts';

interface Descriptor {
  type: 'public-key';
  id: string;
}

type WithText<Options, Text> = Omit<Options, keyof Text> & Text;

/* The responses of /api/passkey/challenge and /api/passkey/prepare. */
export type RequestOptions = WithText<PublicKeyCredentialRequestOptions, { challenge: string; allowCredentials: Descriptor[] }>;
export type CreationOptions = WithText<
  PublicKeyCredentialCreationOptions,
  { challenge: string; excludeCredentials: Descriptor[]; user: { id: string; name: string; displayName: string } }
>;

/* Members for /api/login or /api/passkey/add. */
export type PasskeyResponse = Record<string, string>;

function decodeIds(descriptors: Descriptor[]): PublicKeyCredentialDescriptor[] {
  return descriptors.map(({ type, id }) => ({ type, id: fromBase64url(id) }));
}

export function hasPasskeys(): boolean {
  return 'PublicKeyCredential' in window;
}

/* Browsers do not say whether the user has cancelled or has no passkey. */
function explain(error: unknown): string {
  switch (error instanceof DOMException && error.name) {
    case 'InvalidStateError':
      return t('This device already has a passkey for your account.');
    case 'SecurityError':
      return t('The browser does not allow passkeys of this server at {host}.', { host: location.hostname });
    default:
      return t('No passkey was used: the request was cancelled or timed out, or the browser does not trust the certificate.');
  }
}

async function ask(work: () => Promise<Credential | null>): Promise<PublicKeyCredential> {
  if (!hasPasskeys()) throw new RequestError(t('This browser does not support passkeys.'));
  try {
    return (await work()) as PublicKeyCredential;
  } catch (error) {
    throw new RequestError(explain(error));
  }
}

export async function signWithPasskey(options: RequestOptions): Promise<PasskeyResponse> {
  const publicKey = {
    ...options,
    challenge: fromBase64url(options.challenge),
    allowCredentials: decodeIds(options.allowCredentials),
  };
  const credential = await ask(() => navigator.credentials.get({ publicKey }));
  const response = credential.response as AuthenticatorAssertionResponse;

  return {
    credential: toBase64url(credential.rawId),
    user_handle: toBase64url(response.userHandle),
    client_data: toBase64url(response.clientDataJSON),
    authenticator_data: toBase64url(response.authenticatorData),
    signature: toBase64url(response.signature),
  };
}

export async function createPasskey(options: CreationOptions): Promise<PasskeyResponse> {
  const publicKey = {
    ...options,
    challenge: fromBase64url(options.challenge),
    user: { ...options.user, id: fromBase64url(options.user.id) },
    excludeCredentials: decodeIds(options.excludeCredentials),
  };
  const credential = await ask(() => navigator.credentials.create({ publicKey }));
  const response = credential.response as AuthenticatorAttestationResponse;

  return {
    user_handle: options.user.id,
    client_data: toBase64url(response.clientDataJSON),
    authenticator_data: toBase64url(response.getAuthenticatorData()),
    public_key: toBase64url(response.getPublicKey()),
  };
}
