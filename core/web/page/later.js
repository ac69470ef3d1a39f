// Entry of the second script: parts/later.js loads it when somebody opens one of these views.
export {Audit} from "./views/audit.js";
export {Backfill} from "./views/backfill.js";
export {Backups} from "./views/backups.js";
export {Calendar, Calendars} from "./views/calendars.js";
export {Editor} from "./views/editor.js";
export {Import} from "./views/import.js";
export {Lock, Locks} from "./views/locks.js";
export {Notifier, Notifiers} from "./views/notifiers.js";
export {Once} from "./views/once.js";
export {NewPause, Pauses} from "./views/pauses.js";
export {Runs} from "./views/runs.js";
export {Sessions} from "./views/sessions.js";
export {Settings} from "./views/settings.js";
export {Team, Teams} from "./views/teams.js";
export {NewToken, Tokens} from "./views/tokens.js";
export {Variable, Variables} from "./views/variables.js";
