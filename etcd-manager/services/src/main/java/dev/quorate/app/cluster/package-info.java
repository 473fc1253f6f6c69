/// Application services that create, change and destroy clusters and their members.
@NullMarked
package dev.quorate.app.cluster;

import org.jspecify.annotations.NullMarked;
