/// The daemon's HTTP server: access control, the JSON API and the routes of the dashboard.
@NullMarked
package dev.quorate.web;

import org.jspecify.annotations.NullMarked;
