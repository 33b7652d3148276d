import type { Cloud } from '../../rollout/model/auth-spec.ts';
import { awsDomains } from '../../util/aws-partitions.ts';

/** What the host of a cloud's own store tells of the login. */
export interface CloudHost {
  readonly cloud: Cloud;
  readonly service?: string;
  readonly region?: string;
  readonly resource?: string;
}

/** Without a digit in its words: `monitoring.s3-us-west-2.amazonaws.com` is somebody's bucket. */
export const REGION = '[a-z]{2,4}(?:-[a-z]+){1,2}-\\d{1,2}';

/** Service by service, never a whole domain: anybody can rent a server below amazonaws.com, googleapis.com or azure.com. */
const OF_AMAZON: readonly (readonly [service: string, host: RegExp])[] = [
  ['aps', new RegExp(`^aps-workspaces(?:-fips)?\\.(${REGION})\\.(.+)$`)],
  ['monitoring', new RegExp(`^monitoring(?:-fips)?\\.(${REGION})\\.(.+)$`)],
  ['es', new RegExp(`^[a-z0-9-]+\\.(${REGION})\\.es\\.(.+)$`)],
  ['aoss', new RegExp(`^[a-z0-9-]+\\.(${REGION})\\.aoss\\.(.+)$`)],
];

/** `log_analytics_resource_id` in azure-cli-core 2.91.0, azure/cli/core/cloud.py. */
const LOG_ANALYTICS: ReadonlyMap<string, string> = new Map([
  ['api.loganalytics.azure.com', 'api.loganalytics.io'],
  ['api.loganalytics.io', 'api.loganalytics.io'],
  ['api.loganalytics.us', 'api.loganalytics.us'],
  ['api.loganalytics.azure.cn', 'api.loganalytics.azure.cn'],
]);

/** null: no store that a cloud runs itself, or not by HTTPS on its usual port. */
export const cloudHost = ({ protocol, host }: URL): CloudHost | null => {
  if (protocol !== 'https:') return null;
  if (host === 'monitoring.googleapis.com') return { cloud: 'google' };
  const resource = LOG_ANALYTICS.get(host) ?? /\.(prometheus\.monitor\.azure\.(?:com|us|cn))$/.exec(host)?.[1];
  if (resource !== undefined) return { cloud: 'azure', resource: `https://${resource}` };
  for (const [service, pattern] of OF_AMAZON) {
    const [, region = '', domain = ''] = pattern.exec(host) ?? [];
    if (awsDomains(region).includes(domain)) return { cloud: 'aws', service, region };
  }
  return null;
};
