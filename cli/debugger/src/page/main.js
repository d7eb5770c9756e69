// Connects the page to `synod play`, `synod learn` or `cargo lab play`.
import { Chooser } from './chooser/chooser.js';
import { ProgramEngine } from './chooser/program.js';
import { byId } from './controls.js';

await new Chooser(new ProgramEngine(), JSON.parse(byId('catalog').textContent)).start();
