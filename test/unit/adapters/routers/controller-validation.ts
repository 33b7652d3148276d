import { Ajv } from 'ajv';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';

// Validates objects as the real controllers and their CRD schemas do, independently of the adapter that wrote them.

/** A controller's constraints on the weights in one list of backends. */
export interface WeightConstraints {
  /** The maximum weight. Weights must be non-negative integers. */
  readonly maxWeight: number;
  /** The maximum number of backends in one list. Unlimited if unset. */
  readonly entries?: number;
  /** True if every backend needs a weight when the list has several. */
  readonly isRequired?: boolean;
  /** True if a list of several backends needs at least one weight above 0. */
  readonly isPositive?: boolean;
}

const isValidWeight = (weight: unknown, maxWeight: number): boolean =>
  typeof weight === 'number' && Number.isInteger(weight) && weight >= 0 && weight <= maxWeight;

/** Lists the constraints that a list of backends violates. Each backend's weight is read from its `weight` field. */
export const listWeightViolations = (
  backends: readonly unknown[],
  { maxWeight, entries = Number.POSITIVE_INFINITY, isRequired = false, isPositive = false }: WeightConstraints,
): readonly string[] => {
  const weights = backends.map((entry) => asRecord(entry)['weight']);
  const explicitWeights = weights.filter((weight) => weight !== undefined);
  const isWeightMissing = isRequired && backends.length > 1 && explicitWeights.length < backends.length;
  const areAllWeightsZero = isPositive && backends.length > 1 && explicitWeights.every((weight) => weight === 0);
  return [
    ...explicitWeights
      .filter((weight) => !isValidWeight(weight, maxWeight))
      .map((weight) => `the weight ${JSON.stringify(weight)} is no whole number from 0 to ${maxWeight}`),
    ...(backends.length > entries ? [`${backends.length} backends are more than ${entries}`] : []),
    ...(isWeightMissing ? ['one of several backends has no weight'] : []),
    ...(areAllWeightsZero ? ['none of several backends has a weight above 0'] : []),
  ];
};

/**
 * Creates a function that lists an object's violations of its CRD schema. The CRDs in test/e2e/schemas/ state their own
 * sources.
 */
export const createCrdValidator = (...definitions: readonly object[]): ((object: KubeObject) => readonly string[]) => {
  const ajv = new Ajv({ strict: false, validateFormats: false, allErrors: true });
  const validators = definitions.map((definition) => {
    const { names, versions } = asRecord(asRecord(definition)['spec']);
    const schema = asRecord(asRecord(asArray(versions)[0])['schema'])['openAPIV3Schema'];
    return { kind: asRecord(names)['kind'], validate: ajv.compile(Object(schema)) };
  });
  return (object) => {
    const validator = validators.find(({ kind }) => kind === object.kind);
    if (validator === undefined) return [`there is no definition of ${object.kind}`];
    return validator.validate({ spec: object['spec'] })
      ? []
      : (validator.validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
  };
};
