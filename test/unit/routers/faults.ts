import { Ajv } from 'ajv';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';

// What controllers and their schemas refuse of an object, told without the help of the adapter that wrote it.

/** What they ask of the weights in one list of backends. */
export interface Demands {
  /** The largest that a weight may be; all are whole numbers from 0 on. */
  readonly most: number;
  /** Backends in one list. Absent: as many as one likes. */
  readonly entries?: number;
  /** Whether several backends need a weight each. */
  readonly isRequired?: boolean;
  /** Whether several backends without any weight above 0 are refused. */
  readonly isPositive?: boolean;
}

const isWeight = (weight: unknown, most: number): boolean =>
  typeof weight === 'number' && Number.isInteger(weight) && weight >= 0 && weight <= most;

/** One list of backends, each with its weight in the member `weight`. */
export const weightFaults = (
  list: readonly unknown[],
  { most, entries = Number.POSITIVE_INFINITY, isRequired = false, isPositive = false }: Demands,
): readonly string[] => {
  const weights = list.map((entry) => asRecord(entry)['weight']);
  const written = weights.filter((weight) => weight !== undefined);
  const isBare = isRequired && list.length > 1 && written.length < list.length;
  const isIdle = isPositive && list.length > 1 && written.every((weight) => weight === 0);
  return [
    ...written
      .filter((weight) => !isWeight(weight, most))
      .map((weight) => `the weight ${JSON.stringify(weight)} is no whole number from 0 to ${most}`),
    ...(list.length > entries ? [`${list.length} backends are more than ${entries}`] : []),
    ...(isBare ? ['one of several backends has no weight'] : []),
    ...(isIdle ? ['none of several backends has a weight above 0'] : []),
  ];
};

/** What the definition of a kind refuses, for those of test/e2e/schemas/, which say themselves where they come from. */
export const schemaFaults = (...definitions: readonly object[]): ((object: KubeObject) => readonly string[]) => {
  const ajv = new Ajv({ strict: false, validateFormats: false, allErrors: true });
  const known = definitions.map((definition) => {
    const { names, versions } = asRecord(asRecord(definition)['spec']);
    const schema = asRecord(asRecord(asArray(versions)[0])['schema'])['openAPIV3Schema'];
    return { kind: asRecord(names)['kind'], validate: ajv.compile(Object(schema)) };
  });
  return (object) => {
    const found = known.find(({ kind }) => kind === object.kind);
    if (found === undefined) return [`there is no definition of ${object.kind}`];
    return found.validate({ spec: object['spec'] })
      ? []
      : (found.validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
  };
};
