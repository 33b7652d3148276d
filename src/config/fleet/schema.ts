// Builds the JSON Schema for the config file's `environments` and `services`, whose entries accept the same keys as the
// top level.

const buildOverrideMapSchema = (
  description: string,
  keys: readonly string[],
  extraProperties: object = {},
): object => ({
  description,
  type: 'object',
  minProperties: 1,
  additionalProperties: {
    type: ['object', 'null'],
    additionalProperties: false,
    properties: {
      ...Object.fromEntries(keys.map((key) => [key, { anyOf: [{ $ref: `#/properties/${key}` }, { type: 'null' }] }])),
      ...extraProperties,
    },
  },
});

export const buildOverridesSchemas = (keys: readonly string[]): Readonly<Record<string, object>> => {
  const serviceKeys = keys.filter((key) => key !== 'deployment');
  return {
    environments: buildOverrideMapSchema(
      'Overrides per environment, selected by the `environment` input. `null` unsets a key.',
      keys,
    ),
    services: buildOverrideMapSchema(
      'Overrides per Deployment, selected by the `deployment` input. `null` unsets a key.',
      serviceKeys,
      {
        environments: buildOverrideMapSchema(
          'Overrides for this service in one of the top-level `environments`.',
          serviceKeys,
        ),
      },
    ),
  };
};
