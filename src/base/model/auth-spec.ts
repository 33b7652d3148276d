import type { Ms } from '../util/units.ts';

export type Cloud = AuthSpec['cloud'];

/**
 * The cloud identity that queries a metrics provider. It contains no secret. Fields that are null fall back to the
 * job's environment or to a default.
 */
export type AuthSpec = AwsAuth | GoogleAuth | AzureAuth;

interface CloudLogin {
  readonly inputName: string;
  /** The origin of the metrics provider. Requests to any other origin never get the credentials. */
  readonly providerOrigin: string;
  /** The audience of the job's OIDC token. */
  readonly audience: string | null;
  /** The origin of a token service that replaces the cloud's default one. */
  readonly tokenServiceOrigin: string | null;
}

export interface AwsAuth extends CloudLogin {
  readonly cloud: 'aws';
  readonly roleArn: string | null;
  readonly region: string | null;
  readonly signingService: string;
  /** When the job's AWS access keys expire, in epoch ms. */
  readonly expiresAt: Ms | null;
}

export interface GoogleAuth extends CloudLogin {
  readonly cloud: 'google';
  readonly identityProvider: string | null;
  readonly serviceAccount: string | null;
}

export interface AzureAuth extends CloudLogin {
  readonly cloud: 'azure';
  readonly clientId: string | null;
  readonly tenantId: string | null;
  /** The Azure resource that the access token is requested for. */
  readonly resource: string;
}
