import type { z } from 'zod';

export { count, image, instant, name, strings, text } from '../model/schema.ts';
export const nullable = <Type extends z.ZodType>(type: Type) => type.nullable();
