// uPlot is a script that the page loads before its modules.
declare const uPlot: any;
