/// The pages of the dashboard, which are rendered from the templates in `src/main/jte`.
@NullMarked
package dev.quorate.web.pages;

import org.jspecify.annotations.NullMarked;
