/// Application services that discover, check and adopt adopted clusters.
@NullMarked
package dev.quorate.app.adoption;

import org.jspecify.annotations.NullMarked;
