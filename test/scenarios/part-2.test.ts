import { registerScenarioPart } from './play.ts';

registerScenarioPart(2);
