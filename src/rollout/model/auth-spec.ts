import type { Ms } from '../../util/units.ts';

export type Cloud = AuthSpec['cloud'];

/** Who asks a store of a cloud. It names an identity and holds no secret; what is null is taken from the job. */
export type AuthSpec = AwsAuth | GoogleAuth | AzureAuth;

interface Login {
  /** The input that it is given in. */
  readonly input: string;
  /** Of the store: no request to another one gets the credentials. */
  readonly origin: string;
  /** Of the job's OIDC token. */
  readonly audience: string | null;
  /** The origin that hands out credentials in place of the cloud's usual one. */
  readonly endpoint: string | null;
}

export interface AwsAuth extends Login {
  readonly cloud: 'aws';
  readonly role: string | null;
  readonly region: string | null;
  /** The name that requests are signed for. */
  readonly service: string;
  /** When the keys of the job end, epoch ms. */
  readonly expiresAt: Ms | null;
}

export interface GoogleAuth extends Login {
  readonly cloud: 'google';
  readonly provider: string | null;
  readonly serviceAccount: string | null;
}

export interface AzureAuth extends Login {
  readonly cloud: 'azure';
  readonly clientId: string | null;
  readonly tenantId: string | null;
  /** What the token is for. */
  readonly resource: string;
}
