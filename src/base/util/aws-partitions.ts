/**
 * The AWS partitions other than the standard one, each with its region prefix, `dnsSuffix` and `dualStackDnsSuffix`.
 * Source: botocore 1.45.8, data/partitions.json.
 */
const PARTITIONS: readonly (readonly [prefix: string, domain: string, dualStack: string])[] = [
  ['cn-', 'amazonaws.com.cn', 'api.amazonwebservices.com.cn'],
  ['eusc-', 'amazonaws.eu', 'api.amazonwebservices.eu'],
  ['us-iso-', 'c2s.ic.gov', 'api.aws.ic.gov'],
  ['us-isob-', 'sc2s.sgov.gov', 'api.aws.scloud'],
  ['eu-isoe-', 'cloud.adc-e.uk', 'api.cloud-aws.adc-e.uk'],
  ['us-isof-', 'csp.hci.ic.gov', 'api.aws.hci.ic.gov'],
];

/** Returns the standard and the dual-stack DNS suffix of an AWS region's endpoints. */
export const getAwsEndpointDomains = (region: string): readonly [usual: string, dualStack: string] => {
  const [, domain = 'amazonaws.com', dualStack = 'api.aws'] =
    PARTITIONS.find(([prefix]) => region.startsWith(prefix)) ?? [];
  return [domain, dualStack];
};
